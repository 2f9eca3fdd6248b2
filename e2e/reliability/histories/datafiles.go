package main

import (
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// part is a type of file in a data directory.
type part string

const (
	segmentPart  part = "segment"
	sidePart     part = "side file"
	manifestPart part = "manifest"
	walPart      part = "WAL"
	smallPart    part = "small file"

	// A start discards the files with this prefix.
	activeSegment = "active-"
)

// dataFile is a file of a member that can be damaged.
type dataFile struct {
	path    string
	part    part
	size    int64
	records []record // only segments and WAL files have them
}

// record is a range of bytes, and the revisions or log entries in it. first is 0 if it holds neither.
type record struct{ offset, end, first, last int64 }

// replicated reports whether only the other members have a second copy of the file's content.
func (f dataFile) replicated() bool { return f.part == segmentPart || f.part == walPart }

// original returns the same name for a file and for its second copy in the same directory.
func (f dataFile) original() string {
	stem, _, _ := strings.Cut(filepath.Base(f.path), ".")
	return string(f.part) + " " + stem
}

// dataFiles lists the files by their part. It leaves out those that are set aside, those that a start discards, and those that a running member deletes meanwhile.
func dataFiles(dirs directories) map[part][]dataFile {
	found := map[part][]dataFile{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Name() == "set-aside" {
			return fs.SkipDir
		}
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		name := entry.Name()
		info, err := entry.Info()
		if err != nil || info.Size() == 0 || strings.HasPrefix(name, activeSegment) || strings.HasPrefix(name, "spare-") ||
			strings.HasSuffix(name, ".tmp") && !strings.HasSuffix(name, ".copy.tmp") {
			return nil
		}
		f := dataFile{path: path, part: smallPart, size: info.Size()}
		switch {
		case strings.HasSuffix(name, ".seg"):
			side, _ := os.ReadFile(strings.TrimSuffix(path, ".seg") + ".side")
			f.part, f.records = segmentPart, segmentRecords(side)
		case strings.HasSuffix(name, ".log"):
			content, _ := os.ReadFile(path)
			f.part, f.records = walPart, walRecords(content)
		case strings.Contains(name, ".side"):
			f.part = sidePart
		case strings.HasPrefix(name, "MANIFEST"):
			f.part = manifestPart
		}
		if !f.replicated() || len(f.records) > 0 {
			found[f.part] = append(found[f.part], f)
		}
		return nil
	}
	for _, dir := range dirs.paths(both) {
		_ = filepath.WalkDir(dir, visit)
	}
	return found
}

// segmentRecords reads a side file, whose format SideFile.java describes.
func segmentRecords(side []byte) []record {
	const headerBytes, flagsAt, countAt, firstRevisionAt, hasLeases, tombstone = 96, 12, 16, 24, 1, 1 << 31
	const revisions, offsets, lengths = 0, 2, 3
	if len(side) < headerBytes {
		return nil
	}
	number := func(at int64) int64 { return int64(binary.LittleEndian.Uint32(side[at:])) }
	count, columns := number(countAt), int64(headerBytes)
	if number(flagsAt)&hasLeases != 0 {
		columns += 8 * count
	}
	if columns+4*count*(lengths+1) > int64(len(side)) {
		return nil
	}
	records := make([]record, count)
	for i := range count {
		cell := func(column int64) int64 { return number(columns + 4*(column*count+i)) }
		revision := int64(binary.LittleEndian.Uint64(side[firstRevisionAt:])) + cell(revisions)
		records[i] = record{cell(offsets), cell(offsets) + cell(lengths)&^tombstone, revision, revision}
	}
	return records
}

// walRecords reads a WAL file, whose format SegmentHeader.java and RecordFormat.java describe. The file's header is the first record.
func walRecords(content []byte) []record {
	const fileHeaderBytes, fileHeaderUsed, headerBytes, tagAt, lengthAt, typeAt, entries = 512, 92, 24, 4, 12, 20, 1
	size := int64(len(content))
	number := func(at int64) int64 { return int64(binary.BigEndian.Uint32(content[at:])) }
	records := []record{{end: fileHeaderUsed}}
	for at := int64(fileHeaderBytes); at+headerBytes <= size && number(at+tagAt) != 0 && number(at+tagAt) == number(fileHeaderBytes+tagAt); {
		r := record{offset: at, end: at + headerBytes + number(at+lengthAt)}
		if r.end > size {
			break
		}
		if content[at+typeAt] == entries {
			r.first = int64(binary.BigEndian.Uint64(content[at+headerBytes:]))
			r.last = r.first + number(at+headerBytes+8) - 1
		}
		records, at = append(records, r), (r.end+7)&^7
	}
	return records
}
