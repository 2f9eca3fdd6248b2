package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A Block is a table or a chart of the manual. The comment above it has the commands that measure it, separated by "; ":
//
//	<!-- bench: compare -parts production -->
//	| Workload | Measure | etcd | JVM | Native |
//
// A table selects its figures. The heads of its columns name the servers, and the cells before those name a row when they are
// joined with ": ". An empty one repeats the cell above it. A name that begins with the table's first head may leave that out.
type Block struct {
	// Text is the whole block, with its comment.
	Text    string
	Command string
	// Chart is the path of the image, and is empty for a table.
	Chart string
	lines []string
}

var (
	blockPattern = regexp.MustCompile(`(?m)^<!-- bench: (.+) -->\n(?:((?:\|.*\n){3,})|!\[.*\]\((.+)\)\n)`)
	serverOfHead = map[string]string{"etcd": Etcd, "JVM": Kvorum, "Native": Native, "No store": NoStore}
)

// Blocks finds the blocks of a page.
func Blocks(page string) (blocks []Block) {
	for _, match := range blockPattern.FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, Block{match[0], match[1], match[3], strings.Split(strings.TrimSpace(match[2]), "\n")})
	}
	return blocks
}

func cellsOf(line string) []string {
	cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|")
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

// Commands returns the command lines of the comment.
func (b Block) Commands() []string { return strings.Split(b.Command, "; ") }

// Servers returns those that a table has columns for.
func (b Block) Servers() (servers []string) {
	for _, head := range cellsOf(b.lines[0]) {
		if server, ok := serverOfHead[head]; ok {
			servers = append(servers, server)
		}
	}
	return servers
}

// Filled returns the text of a table with new figures. It keeps the labels and the column Goal.
func (b Block) Filled(results *Results) (string, error) {
	heads, lines, base := cellsOf(b.lines[0]), slices.Clone(b.lines), ""
	if slices.Contains(heads, Etcd) {
		base = Etcd
	}
	names := make([]string, max(0, slices.IndexFunc(heads, func(head string) bool { return serverOfHead[head] != "" })))
	for _, head := range heads[len(names):] {
		if serverOfHead[head] == "" && head != "Goal" {
			return "", fmt.Errorf("the table of %q has the column %q; use etcd, JVM, Native, No store or Goal", b.Command, head)
		}
	}
	for at := 2; at < len(lines); at++ {
		cells := cellsOf(lines[at])
		if len(cells) != len(heads) {
			return "", fmt.Errorf("the line %q needs %d cells", lines[at], len(heads))
		}
		for i := range names {
			names[i] = cmp.Or(cells[i], names[i])
		}
		label := strings.Join(names, ": ")
		row := cmp.Or(results.row(heads[0]+": "+label), results.row(label))
		if row == nil {
			return "", fmt.Errorf("%q has measured no row %q; use a label from the table that it prints", b.Command, label)
		}
		for i, head := range heads {
			if server, ok := serverOfHead[head]; ok {
				cells[i] = row.cell(server, base)
			}
		}
		lines[at] = tableLine(cells)
	}
	return fmt.Sprintf("<!-- bench: %s -->\n%s\n", b.Command, strings.Join(lines, "\n")), nil
}
