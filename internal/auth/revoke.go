package auth

import (
	"bytes"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v4"
)

// Revoke removes the tokens of a name from a file, and returns their number. With keepNewest, the one that was created
// last stays. The rest of the file stays as it is. An *InvalidError says why nothing was removed.
func Revoke(path, name string, keepNewest bool) (revoked int, err error) {
	err = rewriteFile(path, func(old []byte) ([]byte, error) {
		refuse := func(format string, args ...any) ([]byte, error) {
			return nil, newInvalidError(path, []lineError{{detail: fmt.Sprintf(format, args...)}})
		}
		doc, faults := decode(old)
		if err := newInvalidError(path, faults); err != nil {
			return nil, err
		}
		named := slices.DeleteFunc(slices.Clone(doc.entries), func(e entry) bool { return e.Name != name })
		if len(named) == 0 {
			return refuse("has no token with the name %s; `coordsvc token list` shows the names", quoted(name))
		}
		if keepNewest {
			slices.SortStableFunc(named, func(a, b entry) int { return a.CreatedAt.Compare(b.CreatedAt) })
			named = named[:len(named)-1]
		}
		goes := func(e entry) bool { return slices.ContainsFunc(named, e.same) }
		content := doc.without(old, goes)
		switch after, faults := decode(content); {
		case len(faults) > 0 || !slices.EqualFunc(after.entries, slices.DeleteFunc(doc.entries, goes), entry.same):
			return refuse("cannot remove the entry's lines without changing others; remove it by hand")
		case after.empty():
			return refuse("would admit no caller, and the service ignores such a file; add another token first")
		}
		revoked = len(named)
		return content, nil
	})
	return revoked, err
}

// without returns the document's content without the lines of some entries.
func (doc document) without(content []byte, goes func(entry) bool) []byte {
	lines := slices.Collect(bytes.Lines(content))
	for i, e := range doc.entries {
		if goes(e) {
			last := min(lastLine(doc.list.Content[i]), len(lines))
			clear(lines[min(e.line-1, last):last])
		}
	}
	return slices.Concat(lines...)
}

func lastLine(node *yaml.Node) int {
	if len(node.Content) == 0 {
		return node.Line
	}
	return lastLine(node.Content[len(node.Content)-1])
}
