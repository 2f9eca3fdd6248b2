// Package project reads the version of the checkout that a test runs in.
package project

import (
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
)

// The last release, which the tests upgrade from and roll back to.
const (
	LastRelease = "40735180"
	LastVersion = "0.8.0"
)

// Versions returns the version in the root pom.xml and the next minor version, which are the tags
// of kubernetes/k8s/images.sh. It initializes variables, so it panics outside a checkout.
func Versions() (built, next string) {
	built, err := read()
	var major, minor int
	if err == nil {
		_, err = fmt.Sscanf(built, "%d.%d.", &major, &minor)
	}
	if err != nil {
		panic(fmt.Sprintf("cannot read Kvorum's version from pom.xml: %v; run this in the directory e2e", err))
	}
	return built, fmt.Sprintf("%d.%d.0", major, minor+1)
}

func read() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "pom.xml")); err == nil {
			var pom struct {
				Version string `xml:"version"`
			}
			err := xml.Unmarshal(text, &pom)
			return pom.Version, err
		}
	}
	return "", os.ErrNotExist
}
