package main

import "testing"

// Most bugs are planted only in the long run, so this test notices sooner when their code has moved.
func TestEveryBugFitsTheSources(t *testing.T) {
	for _, b := range bugs {
		if _, err := b.applyTo("../../../../store"); err != nil {
			t.Errorf("%s cannot be planted: %v", b.name, err)
		}
	}
}
