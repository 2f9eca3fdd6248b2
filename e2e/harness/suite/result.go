package suite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Main runs a program's work in the directory that the user has given, or else in a temporary one whose path begins with the prefix.
// After a failure, it keeps the directory and exits with 1.
func Main(given, prefix string, work func(dir string) error) {
	dir, err := given, error(nil)
	if given == "" {
		dir, err = os.MkdirTemp(filepath.Split(prefix))
	}
	if err == nil {
		err = work(dir)
	}
	if err != nil {
		fmt.Printf("%v\ndata and logs are in %s\n", err, dir)
		os.Exit(1)
	}
	if given == "" {
		os.RemoveAll(dir)
	}
}

// Verdict prints the last line of a program. A run without any check proves nothing, so it fails too.
func Verdict(passed, failed int) error {
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	if failed > 0 || passed == 0 {
		return errors.New("the suite has not passed")
	}
	return nil
}
