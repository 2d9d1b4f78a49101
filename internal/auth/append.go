package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// fileHeader is the beginning of a new token file.
const fileHeader = "# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second\n" +
	"# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).\n" +
	addUpKey + ": true # a caller has the rights of each identity that it matches\n"

// Append adds a new token to a file, which it creates if necessary, and returns the token. The file has only its hash,
// so the token cannot be recovered. The rest of the file stays as it is, including comments. The write is durable, and
// concurrent calls lose no token. An *InvalidError describes a mistake in the arguments or in the file.
func Append(path string, e Entry) (string, error) {
	if flaws := e.validate(); len(flaws) > 0 {
		return "", fieldErrorsToError(flaws)
	}
	token, id := newToken()
	e.CreatedAt = e.CreatedAt.UTC().Truncate(time.Second)
	e.ExpiresAt = e.ExpiresAt.UTC().Truncate(time.Second)
	added := entry{Entry: e, id: id, hash: sha256.Sum256([]byte(token))}
	err := rewriteFile(path, func(old []byte) ([]byte, error) {
		if len(old) == 0 {
			old = []byte(fileHeader)
		}
		if !utf8.Valid(old) { // UTF-16 is written back as UTF-8
			old = plaintext.Decode(old)
		}
		return withEntry(path, old, added)
	})
	if err != nil {
		return "", err
	}
	return token, nil
}

func fieldErrorsToError(flaws []fieldError) error {
	details := make([]string, len(flaws))
	for i, f := range flaws {
		details[i] = f.key + ": " + f.detail
	}
	return &InvalidError{strings.Join(details, "; ")}
}

// withEntry returns the file's content with the entry added after the last token.
func withEntry(path string, old []byte, added entry) ([]byte, error) {
	doc, faults := decode(old)
	if len(faults) == 0 {
		faults = findConflicts(append(slices.Clip(doc.entries), added))
	}
	if err := newInvalidError(path, faults); err != nil {
		return nil, err
	}
	content, rest := cutBefore(old, doc.afterList)
	lineEnd := "\n"
	if bytes.Contains(old, []byte("\r\n")) {
		lineEnd = "\r\n"
	}
	if !bytes.HasSuffix(content, []byte("\n")) {
		content = append(content, lineEnd...)
	}
	indent := 2
	switch {
	case doc.list == nil:
		content = append(content, "tokens:"+lineEnd...)
	case len(doc.entries) > 0:
		indent = doc.list.Column - 1
	}
	text, err := added.yaml()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(text) {
		content = append(content, strings.Repeat(" ", indent)+strings.TrimSuffix(line, "\n")+lineEnd...)
	}
	content = append(content, rest...)
	// Some YAML layouts cannot be appended to, so parse the result before writing it.
	if after, faults := decode(content); len(faults) > 0 || !isAppended(after.entries, doc.entries, added) {
		return nil, newInvalidError(path, []lineError{
			{
				detail: "cannot append to it; write tokens as a block list with hyphens, not in brackets, at the end of the file",
			},
		})
	}
	return content, nil
}

// cutBefore splits a copy of the content before a top-level key and the comments above it. If key is nil, rest is
// empty.
func cutBefore(content []byte, key *yaml.Node) (before, rest []byte) {
	lines := slices.Collect(bytes.Lines(content))
	n := len(lines)
	if key != nil {
		n = min(n, key.Line-1)
	}
	for key != nil && n > 0 && bytes.HasPrefix(lines[n-1], []byte("#")) {
		n--
	}
	return slices.Concat(lines[:n]...), slices.Concat(lines[n:]...)
}

// isAppended reports whether entries are exactly the earlier ones and the added one.
func isAppended(entries, earlier []entry, added entry) bool {
	return slices.EqualFunc(entries, append(slices.Clip(earlier), added), entry.same)
}

func (e entry) same(other entry) bool {
	return e.id == other.id && e.hash == other.hash && e.Name == other.Name && e.SameRights(other.Principal) &&
		e.CreatedAt.Equal(other.CreatedAt)
}

// yaml encodes the entry as an item of a YAML list.
func (e entry) yaml() (string, error) {
	id := yaml.Node{LineComment: e.Origin.comment()}
	id.SetString(e.id)
	text, err := yaml.Marshal([]any{struct {
		ID        yaml.Node `yaml:"id"`
		Name      string    `yaml:"name"`
		Scope     Scope     `yaml:"scope"`
		Groups    []string  `yaml:"groups,omitempty,flow"`
		Patterns  []string  `yaml:"group_patterns,omitempty,flow"`
		Instances []string  `yaml:"instances,omitempty,flow"`
		Hash      string    `yaml:"hash"`
		CreatedAt time.Time `yaml:"created_at"`
		ExpiresAt time.Time `yaml:"expires_at,omitempty"`
		RateLimit yaml.Node `yaml:"rate_limit,omitempty"`
	}{
		id, e.Name, e.Scope, e.Groups, e.GroupPatterns, e.Instances, "sha256:" + hex.EncodeToString(e.hash[:]),
		e.CreatedAt, e.ExpiresAt, unquoted(e.RateLimitText()),
	}})
	if err != nil {
		return "", fmt.Errorf("write the entry: %w", err)
	}
	return string(text), nil
}

func unquoted(text string) yaml.Node {
	if text == "" {
		return yaml.Node{}
	}
	return yaml.Node{Kind: yaml.ScalarNode, Value: text}
}
