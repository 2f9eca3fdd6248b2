package soak

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A measure may exceed its level in the second tenth by this factor, plus its slack.
const tolerance = 1.2

// growth names the measures that are not flat. Files come and go in cycles and a busy machine only adds time, so a tenth has grown when even its lowest value
// is above the limit that the highest value of the second tenth sets.
func growth(samples []sample) []string {
	var found []string
	tenths := slices.Collect(slices.Chunk(samples, len(samples)/10))
	for i, m := range measures {
		values := func(tenth []sample) (all []float64) {
			for _, s := range tenth {
				all = append(all, s[i])
			}
			return all
		}
		level := slices.Max(values(tenths[1]))
		for n := 9; n > 1; n-- {
			if lowest := slices.Min(values(tenths[n])); lowest > level*tolerance+m.slack {
				found = append(found, fmt.Sprintf("%s grew from at most %.1f in the second tenth to at least %.1f in tenth %d", m.name, level, lowest, n+1))
				break
			}
		}
	}
	return found
}

func TestGrowthIsToldFromCycles(t *testing.T) {
	for i, m := range measures {
		cycling, growing := make([]sample, 40), make([]sample, 40)
		for round := range cycling {
			cycling[round][i] = m.slack * float64(2+round%3)
			growing[round][i] = cycling[round][i] + m.slack*float64(round)/5
		}
		if found := growth(cycling); len(found) > 0 {
			t.Errorf("a cycle counts as growth: %v", found)
		}
		if found := growth(growing); len(found) != 1 || !strings.HasPrefix(found[0], m.name) {
			t.Errorf("growth of %s gives %v", m.name, found)
		}
	}
}
