package main

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// collectASupportBundle reads a cluster's logs and writes a report with the kubectl plugin, over a real API server and kubelet.
func collectASupportBundle(w *world) error {
	return w.withAnyCluster("us-north", collectFrom)
}

func collectFrom(d deployed) error {
	pods, err := d.pods()
	if err != nil {
		return err
	}
	logs, err := d.plugin("-n", d.namespace, "logs", d.name, "--tail", "2")
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "kvorum-report")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	file := filepath.Join(folder, "report.zip")
	if _, err := d.plugin("-n", d.namespace, "report", d.name, "--output", file); err != nil {
		return err
	}
	files, err := unzipped(file)
	if err != nil {
		return err
	}
	for member := range pods {
		if lines := strings.Count("\n"+logs, "\n["+member+"] "); lines != 2 {
			return fmt.Errorf("logs --tail 2 printed %d lines of %s: %s", lines, member, logs)
		}
		if !strings.Contains(files["logs/members/"+member+".kvorum.log"], "ready to serve") {
			return fmt.Errorf("the report lacks the log of %s; its notes: %s", member, files["notes.txt"])
		}
	}
	if !strings.Contains(files["objects/kvorumcluster.yaml"], "clusterID") || strings.Contains(files["notes.txt"], "API server") {
		return fmt.Errorf("the report is incomplete: %s", files["notes.txt"])
	}
	root, err := d.access()
	if err != nil {
		return err
	}
	for name, text := range files {
		if strings.Contains(text, root.password) || strings.Contains(text, "PRIVATE KEY") {
			return fmt.Errorf("%s of the report has a credential", name)
		}
	}
	note("%d files; notes: %s", len(files), strings.TrimSpace(files["notes.txt"]))
	return nil
}

// unzipped returns the files of an archive by their names below its top directory.
func unzipped(file string) (map[string]string, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	files := map[string]string{}
	for _, entry := range archive.File {
		content, err := entry.Open()
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(content)
		content.Close()
		if err != nil {
			return nil, err
		}
		_, name, _ := strings.Cut(entry.Name, "/")
		files[name] = string(text)
	}
	return files, nil
}
