package main

import (
	"os"
	"path/filepath"
	"testing"

	lua "github.com/yuin/gopher-lua"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
)

func parseYAML(t *testing.T, text string) map[string]any {
	var parsed map[string]any
	if err := yaml.Unmarshal([]byte(text), &parsed); err != nil {
		t.Fatal(err)
	}
	return parsed
}

func readYAML(t *testing.T, file string) map[string]any {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return parseYAML(t, string(text))
}

func toLua(state *lua.LState, value any) lua.LValue {
	table := state.NewTable()
	switch typed := value.(type) {
	case map[string]any:
		for key, item := range typed {
			table.RawSetString(key, toLua(state, item))
		}
	case []any:
		for _, item := range typed {
			table.Append(toLua(state, item))
		}
	case int64:
		return lua.LNumber(typed)
	case string:
		return lua.LString(typed)
	default:
		return lua.LNil
	}
	return table
}

// argoHealth runs a health check with the interpreter that Argo CD uses.
func argoHealth(t *testing.T, script string, resource map[string]any) string {
	state := lua.NewState()
	defer state.Close()
	state.SetGlobal("obj", toLua(state, resource))
	if err := state.DoString(script); err != nil {
		t.Fatal(err)
	}
	return state.GetField(state.Get(-1), "status").String()
}

func TestKstatusAndArgoCDAgreeOnEveryKind(t *testing.T) {
	const ready, unready = `{type: Ready, status: "True"}`, `{type: Ready, status: "False"}`
	argo := map[status.Status]string{status.InProgressStatus: "Progressing", status.CurrentStatus: "Healthy", status.FailedStatus: "Degraded"}
	states := map[string]status.Status{
		`{observedGeneration: 2, conditions: [` + ready + `]}`:                                    status.CurrentStatus,
		`{observedGeneration: 1, conditions: [` + ready + `]}`:                                    status.InProgressStatus,
		`{observedGeneration: 2, conditions: [` + unready + `]}`:                                  status.InProgressStatus,
		`{observedGeneration: 2, conditions: [{type: Ready, status: Unknown}]}`:                   status.InProgressStatus,
		`{observedGeneration: 2, conditions: [` + unready + `, {type: Stalled, status: "True"}]}`: status.FailedStatus,
		`{observedGeneration: 1, conditions: [` + unready + `, {type: Stalled, status: "True"}]}`: status.InProgressStatus,
	}
	checks := readYAML(t, "../../../charts/examples/gitops-argocd-health.patch")["data"].(map[string]any)
	files, err := filepath.Glob("../../../crds/*.yaml")
	if err != nil || len(files) != len(checks) {
		t.Fatalf("there are %d CRDs and %d health checks (error: %v)", len(files), len(checks), err)
	}
	for _, file := range files {
		spec := readYAML(t, file)["spec"].(map[string]any)
		kind := spec["names"].(map[string]any)["kind"].(string)
		expect := func(state map[string]any, want status.Status) {
			resource := map[string]any{"apiVersion": "kvorum.io/v1alpha1", "kind": kind, "metadata": map[string]any{"generation": int64(2)}, "status": state}
			result, err := status.Compute(&unstructured.Unstructured{Object: resource})
			if err != nil {
				t.Fatal(err)
			}
			health := argoHealth(t, checks["resource.customizations.health.kvorum.io_"+kind].(string), resource)
			if result.Status != want || health != argo[want] {
				t.Errorf("a %s with the status %v is %s for kstatus and %s for Argo CD, instead of %s", kind, state, result.Status, health, want)
			}
		}
		for state, want := range states {
			expect(parseYAML(t, "status: "+state)["status"].(map[string]any), want)
		}
		// Only the operator creates members.
		if kind != "KvorumMember" {
			version := spec["versions"].([]any)[0].(map[string]any)
			initial, _, _ := unstructured.NestedMap(version, "schema", "openAPIV3Schema", "properties", "status", "default")
			expect(initial, status.InProgressStatus)
		}
	}
}
