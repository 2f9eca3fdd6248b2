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
	// Headline is set in the README, whose readers do not see how much rounds differ. Such a table has ratios with one decimal.
	Headline bool
	lines    []string
}

// headlineRounds is the least number of rounds whose median ignores an outlier.
const headlineRounds = 3

var (
	blockPattern = regexp.MustCompile(`(?m)^<!-- bench: (.+) -->\n(?:((?:\|.*\n){3,})|!\[.*\]\((.+)\)\n)`)
	serverOfHead = map[string]string{"etcd": Etcd, "JVM": Kvorum, "Native": Native, "No store": NoStore}
)

// Blocks finds the blocks of a page.
func Blocks(page string) (blocks []Block) {
	for _, match := range blockPattern.FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, Block{Text: match[0], Command: match[1], Chart: match[3], lines: strings.Split(strings.TrimSpace(match[2]), "\n")})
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

// Filled returns the text of a table with new figures. It keeps the labels.
func (b Block) Filled(results *Results) (string, error) {
	heads, lines, base := cellsOf(b.lines[0]), slices.Clone(b.lines), ""
	if slices.Contains(heads, Etcd) {
		base = Etcd
	}
	names := make([]string, max(0, slices.IndexFunc(heads, func(head string) bool { return serverOfHead[head] != "" })))
	for _, head := range heads[len(names):] {
		if serverOfHead[head] == "" {
			return "", fmt.Errorf("the table of %q has the column %q; use etcd, JVM, Native or No store", b.Command, head)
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
			server, ok := serverOfHead[head]
			switch rounds := len(row.Values[server]); {
			case !ok:
			case !b.Headline:
				cells[i] = row.cell(server, base)
			case rounds >= headlineRounds:
				cells[i] = row.headlineCell(server, base)
			default:
				return "", fmt.Errorf("the README needs %d rounds of %q, but %q has measured %d for %s; raise -rounds, or remove the row", headlineRounds, label, b.Command, rounds, head)
			}
		}
		lines[at] = tableLine(cells)
	}
	return fmt.Sprintf("<!-- bench: %s -->\n%s\n", b.Command, strings.Join(lines, "\n")), nil
}
