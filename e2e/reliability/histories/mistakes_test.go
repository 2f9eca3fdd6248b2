package main

import (
	"errors"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestTwoRoundsHaveEveryKindOfMistake(t *testing.T) {
	for seed := range int64(50) {
		deck := newMistakeDeck(rand.New(rand.NewSource(seed)), nil)
		for _, victims := range []int{1, 3} {
			for n := range mistakesPerRound {
				deck.draw(situation{victims, 3, seed%2 == 1, n == 0})
			}
		}
		if len(deck.kinds) != len(mistakeKinds) {
			t.Errorf("seed %d draws only %v", seed, deck.kinds)
		}
	}
}

func TestEveryChangeButAnEmptyLockFileIsNoticed(t *testing.T) {
	d := directories{t.TempDir(), true}
	at := func(name string) string { return filepath.Join(d.root, name) }
	err := d.empty(both)
	for _, name := range []string{"data/deleted", "data/kept", "wal/overwritten"} {
		err = errors.Join(err, os.WriteFile(at(name), []byte("a"), 0o600), os.Chtimes(at(name), time.Time{}, time.Unix(1, 0)))
	}
	before, failed := fileStates([]directories{d})
	err = errors.Join(err, failed, os.Remove(at("data/deleted")), os.WriteFile(at("wal/overwritten"), []byte("b"), 0o600),
		os.WriteFile(at("wal/created"), nil, 0o600), os.WriteFile(at("wal/lock"), nil, 0o600))
	after, failed := fileStates([]directories{d})
	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	if got := changedFiles(before, after); !slices.Equal(got, []string{at("data/deleted"), at("wal/created"), at("wal/overwritten")}) {
		t.Error(got)
	}
}
