package main

import (
	"math/rand"
	"testing"
)

func TestDrawnDamageLeavesEachRecordAndEachFileAnIntactCopy(t *testing.T) {
	const recordBytes, perFile = 1000, 20
	files := map[part][]dataFile{manifestPart: {{path: "MANIFEST", part: manifestPart, size: 9}, {path: "MANIFEST.copy", part: manifestPart, size: 9}}}
	for number := range int64(5) {
		f := dataFile{path: string(rune('a'+number)) + ".seg", part: segmentPart, size: recordBytes * perFile}
		for i := range int64(perFile) {
			f.records = append(f.records, record{i * recordBytes, (i + 1) * recordBytes, 1 + number*perFile + i, 1 + number*perFile + i})
		}
		files[segmentPart] = append(files[segmentPart], f)
	}
	for seed := range int64(50) {
		rng := rand.New(rand.NewSource(seed))
		intact := &copies{everywhere: map[part]int64{segmentPart: 80}, damaged: map[string]bool{}}
		lostOn := map[int64]string{}
		for _, member := range []string{"m0", "m1", "m2"} {
			manifests := 0
			for range 3 {
				d, found := intact.draw(rng, member, files, []part{segmentPart, manifestPart}, []kind{flipped, zeroed, truncated, missing})
				if found && d.file.part == manifestPart {
					manifests++
				}
				for _, r := range d.file.records {
					revision := min(r.first, 81) // All later revisions count as one.
					if r.offset < d.end && d.offset < r.end {
						if other := lostOn[revision]; other != "" && other != member {
							t.Errorf("seed %d: %s and %s have both lost revision %d", seed, other, member, revision)
						}
						lostOn[revision] = member
					}
				}
			}
			if manifests > 1 {
				t.Errorf("seed %d: %s has lost both manifests", seed, member)
			}
		}
		if len(lostOn) == 0 {
			t.Errorf("seed %d damages no record", seed)
		}
	}
}
