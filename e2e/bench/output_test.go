package main

import (
	"os"
	"testing"

	"kvorum.io/e2e/bench/measure"
)

func TestOnlyAPipeWithoutAReaderCountsAsClosedOutput(t *testing.T) {
	reader, writer, err := os.Pipe()
	measure.Check(err)
	defer writer.Close()
	descriptor := int32(writer.Fd())
	if hasNoReader(descriptor) {
		t.Error("a pipe with a reader counts as closed")
	}
	measure.Check(reader.Close())
	if !hasNoReader(descriptor) {
		t.Error("a pipe without a reader counts as open")
	}
}
