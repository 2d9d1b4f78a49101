package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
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

// Append waits for another writer of the file for up to lockAttempts times lockRetryDelay, which is ten seconds.
const (
	lockAttempts   = 1000
	lockRetryDelay = 10 * time.Millisecond
)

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
	if !bytes.HasSuffix(content, []byte("\n")) {
		content = append(content, '\n')
	}
	indent := 2
	switch {
	case doc.list == nil:
		content = append(content, "tokens:\n"...)
	case len(doc.entries) > 0:
		indent = doc.list.Column - 1
	}
	text, err := added.yaml()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(text) {
		content = append(content, strings.Repeat(" ", indent)+line...)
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

// rewriteFile replaces a file's content with the result of change, atomically and durably. Concurrent callers are
// serialised.
func rewriteFile(path string, change func(old []byte) ([]byte, error)) (err error) {
	// If the path is a symbolic link, keep it, and replace its target.
	target, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) {
		target = path
	} else if err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	// The temporary file is the lock: only one can create it, and the rename that publishes it also releases it.
	temporary, err := createExclusive(filepath.Join(filepath.Dir(target), "."+filepath.Base(target)+".new"))
	if err != nil {
		return err
	}
	renamed := false
	defer func() {
		if !renamed {
			err = errors.Join(err, os.Remove(temporary.Name()))
		}
	}()
	if err := writeTemporary(temporary, target, change); err != nil {
		return err
	}
	if err := os.Rename(temporary.Name(), target); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	renamed = true
	return syncDirectory(filepath.Dir(target))
}

// writeTemporary writes the changed content into the temporary file, with the owner and the mode of the old one, and
// closes it.
func writeTemporary(temporary *os.File, target string, change func(old []byte) ([]byte, error)) (err error) {
	defer func() { err = errors.Join(err, temporary.Close()) }()
	old, info, err := readFile(target)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	content, err := change(old)
	if err != nil {
		return err
	}
	if _, err := temporary.Write(content); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	if info != nil {
		if err := errors.Join(keepOwner(temporary, info), temporary.Chmod(info.Mode().Perm())); err != nil {
			return fmt.Errorf("token file: keep the owner and mode of %s, without which the service may not read it: %w; do it as the file's owner",
				target, err)
		}
	}
	if err := temporary.Sync(); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	return nil
}

// createExclusive creates a file. If it already exists, createExclusive waits for it to be removed.
func createExclusive(path string) (*os.File, error) {
	for range lockAttempts {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			return file, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("token file: %w", err)
		}
		<-time.After(lockRetryDelay)
	}
	return nil, fmt.Errorf(
		"token file: %s exists: another command is adding a token, or was killed; delete it if none runs",
		path)
}

// syncDirectory makes a new name in a directory durable.
func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	return nil
}
