package earlier

// A difference is an upgrade step that changes the result of a documented command. Empty the list after each release.
type difference struct {
	// file is a page of the manual, or commandsScript.
	file string
	// step quotes the checklist from the last release in docs/upgrade.md. Write links as their text.
	step string
	// from is replaced with to in the file, as a user would who follows the step. Keep it as narrow as possible.
	from, to string
}

func differences() []difference {
	return []difference{}
}
