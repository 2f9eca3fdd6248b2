package history

import "fmt"

// Content is the hash of a member's history at a revision.
type Content struct {
	Member    string
	Revision  int64
	Compacted int64
	Hash      uint32
}

func (c Content) String() string {
	return fmt.Sprintf("%s: hash %d of revision %d, compacted up to %d", c.Member, c.Hash, c.Revision, c.Compacted)
}

// CheckContents requires the same hash from all members.
func CheckContents(all []Content) []Violation {
	for _, c := range all {
		first := all[0]
		if c.Revision != first.Revision || c.Compacted != first.Compacted || c.Hash != first.Hash {
			return []Violation{violated("members have the same content", []string{first.String(), c.String()}, "%s and %s differ", first.Member, c.Member)}
		}
	}
	return nil
}
