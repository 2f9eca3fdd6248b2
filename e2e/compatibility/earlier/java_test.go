package earlier

import (
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const dependencyPlugin = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"

// A javaBuild is what the old tests need of the present build.
type javaBuild struct {
	distribution, jdk string
	// classPaths is a directory with a file for each module, which lists the dependencies of its tests.
	classPaths string
	// launcher is the jar of JUnit's console.
	launcher string
	jvmFlags []string
}

func findJavaBuild(t *testing.T) javaBuild {
	b := javaBuild{distribution: absolute(t, *server, "../.."), classPaths: t.TempDir()}
	b.jdk = strings.TrimSpace(read(t, b.distribution, "lib/kvorum.jdk"))
	b.jvmFlags = strings.Fields(find(t, read(t, root, "pom.xml"), `<kvorum.jvm.flags>(.+?)<`))

	// With these options Maven writes no classes or jars, which other suites are using.
	output(t, root, "./mvnw", "-B", "-q", "-Dkvorum.prebuilt=true", "-Dkvorum.jar.phase=none", "-pl", "store/server,operator/plugin", "-am",
		"test-compile", dependencyPlugin+":build-classpath", "-Dmdep.outputFile="+b.classPaths+"/${project.artifactId}")

	const console = "junit-platform-console-standalone"
	junit := find(t, read(t, b.classPaths, "kvorum-server"), `junit-platform-engine-([\d.]+)\.jar`)
	dir := t.TempDir()
	output(t, root, "./mvnw", "-B", "-q", "-N", dependencyPlugin+":copy", "-Dartifact=org.junit.platform:"+console+":"+junit, "-DoutputDirectory="+dir)
	b.launcher = filepath.Join(dir, console+"-"+junit+".jar")
	return b
}

// tests returns how to run the test classes of a module whose source matches an expression.
// The module's own fixtures are the old ones. Those of other modules, such as LoneMember, are the present ones.
func (b javaBuild) tests(module, expression string) func(*testing.T, string, []string) results {
	return func(t *testing.T, sources string, tests []string) results {
		files := testClasses(t, sources, regexp.MustCompile(expression), tests)
		artifact := find(t, read(t, root, module, "pom.xml"), `(?s)</parent>.*?<artifactId>(.+?)<`)
		present := absolute(t, root, module, "target/classes") + ":" + read(t, b.classPaths, artifact)

		// A class that no longer compiles ends the test here. It needs an adapter.
		compile := []string{"-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-parameters", "-Xprefer:source",
			"-sourcepath", "java", "-classpath", present, "-d", "classes"}
		output(t, sources, b.jdk+"/bin/javac", append(compile, files...)...)

		classPath := strings.Join([]string{sources + "/classes", sources + "/resources", present, b.launcher}, ":")
		return b.launch(t, sources, classPath, files, tests)
	}
}

// testClasses returns the files of the test classes that match. If tests are named, it returns only their files.
func testClasses(t *testing.T, sources string, expression *regexp.Regexp, tests []string) []string {
	var files []string
	for _, file := range slices.Concat(filesNamed(t, sources, "*Test.java"), filesNamed(t, sources, "*IT.java")) {
		isInFile := func(test string) bool {
			return strings.HasPrefix(test, strings.TrimSuffix(filepath.Base(file), "java"))
		}
		if expression.MatchString(read(t, file)) && (tests == nil || slices.ContainsFunc(tests, isInFile)) {
			files = append(files, file)
		}
	}
	return files
}

// launch runs JUnit with the settings that pom.xml gives to Surefire.
func (b javaBuild) launch(t *testing.T, sources, classPath string, files, tests []string) results {
	args := slices.Concat(b.jvmFlags, []string{
		"-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=160m", "-XX:+UseSerialGC", "-enableassertions",
		"-Dkvorum.quick=true", "-Dkvorum.dist=" + b.distribution, "-Dlogging.initial-configurator.min-level=INFO",
		"-Djunit.jupiter.execution.timeout.default=5m", "-Djunit.jupiter.execution.timeout.thread.mode.default=SEPARATE_THREAD",
	})
	if strings.Contains(classPath, "jboss-logmanager") {
		args = append(args, "-Djava.util.logging.manager=org.jboss.logmanager.LogManager")
	}
	args = append(args, "-classpath", classPath, "org.junit.platform.console.ConsoleLauncher",
		"execute", "--details=none", "--include-engine=junit-jupiter", "--include-classname=.*", "--reports-dir=reports")
	for _, file := range files {
		class := strings.TrimSuffix(strings.TrimPrefix(file, sources+"/java/"), ".java")
		args = append(args, "--select-class="+strings.ReplaceAll(class, "/", "."))
	}
	for _, test := range tests {
		args = append(args, `--include-methodname=.*\.`+strings.Replace(test, ".", "#", 1))
	}

	command := exec.Command(b.jdk+"/bin/java", args...)
	command.Dir = sources
	printed, exit := command.CombinedOutput()
	report, err := os.ReadFile(filepath.Join(sources, "reports/TEST-junit-jupiter.xml"))
	if err != nil {
		t.Fatalf("JUnit ended with %v, and wrote no report:\n%s", exit, printed[max(0, len(printed)-10_000):])
	}
	return parseReport(t, report)
}

// parseReport names each test CLASS.METHOD. A method with parameters fails if one of its cases does.
func parseReport(t *testing.T, report []byte) results {
	var suite struct {
		Cases []struct {
			Class    string   `xml:"classname,attr"`
			Name     string   `xml:"name,attr"`
			Skipped  *string  `xml:"skipped"`
			Failures []string `xml:"failure"`
			Errors   []string `xml:"error"`
		} `xml:"testcase"`
	}
	must(t, xml.Unmarshal(report, &suite))
	ran := results{}
	for _, c := range suite.Cases {
		if c.Skipped != nil {
			// The runner knows this line from Surefire, and decides whether the machine excuses the skip.
			fmt.Println("Tests run: 1, Skipped: 1 in", c.Class)
			continue
		}
		method, _, _ := strings.Cut(c.Name, "(")
		test := c.Class[strings.LastIndex(c.Class, ".")+1:] + "." + method
		failure := ran[test]
		for _, trace := range slices.Concat(c.Failures, c.Errors) {
			failure += c.Name + ": " + foreignFrames.ReplaceAllString(trace, "")
		}
		ran[test] = failure
	}
	return ran
}

var foreignFrames = regexp.MustCompile(`(?m)^\s+at (java\.|org\.junit\.).*\n`)
