package mvnw

import "testing"

func TestInstallEndsWithTheLibraryInTheSameRepository(t *testing.T) {
	m := newMachine(t)
	m.write(m.bin+"/mvn", fakeMaven("3.10.1"))
	m.check(true, []string{"-s", "my settings", "clean", "install", "-pl", "discovery", "-Dmaven.repo.local=/a b", "-o"},
		"[-s][my settings][clean][install][-pl][discovery][-Dmaven.repo.local=/a b][-o]",
		"\n[-s][my settings][-Dmaven.repo.local=/a b][-o][-Plibrary]")
}

func TestInstallOfAnotherPOMOrOfTheLibraryIsOneBuild(t *testing.T) {
	m := newMachine(t)
	m.write(m.bin+"/mvn", fakeMaven("3.10.1")+"case $* in *integrations/*) exit 1 ;; esac\n")
	m.check(true, []string{"-f", "other.xml", "install"})
	m.check(true, []string{"-Plibrary", "install"})
	m.check(false, []string{"install"})
}

func TestAFailedInstallIsNotHiddenByTheBuildOfTheLibrary(t *testing.T) {
	m := newMachine(t)
	m.write(m.bin+"/mvn", fakeMaven("3.10.1")+"[ \"$*\" != install ]\n")
	m.check(false, []string{"install"})
}
