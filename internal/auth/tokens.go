package auth

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"runtime"
	"slices"
	"time"
)

// maxFileBytes limits the size of a token file.
const maxFileBytes = 16 << 20

// Entry is the public part of a token's entry, without its id and its hash.
type Entry struct {
	Principal

	CreatedAt time.Time
	// ExpiresAt is zero for a token that does not expire.
	ExpiresAt time.Time
	// Origin says who created the entry, according to the file. It is zero for an entry that was written by hand.
	Origin Origin
}

// Tokens is the parsed content of one version of a token file. It is immutable.
type Tokens struct {
	entries []entry
	byID    map[string]entry
	// byName has the token of each name that expires last.
	byName     map[string]Entry
	accounts   []Account
	byAccount  map[string]Account
	identities []Identity
	warnings   []string
}

// Load reads a token file. An *InvalidError lists the errors in its content. A file without a token is refused, because
// it would lock out every caller.
func Load(path string) (*Tokens, error) {
	content, info, err := readFile(path)
	if err != nil {
		return nil, err
	}
	return parse(path, content, info)
}

// readFile returns a file's content and metadata. It takes the metadata first, so that a concurrent change is noticed
// at the next check.
func readFile(path string) ([]byte, os.FileInfo, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, fmt.Errorf("token file: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, nil, &InvalidError{path + ": is not a regular file; name the file that `coordsvc token new` wrote"}
	}
	// A read that overlaps a command's writes can mix two versions, so only two equal reads count.
	var stored, again []byte
	for isFirst := true; isFirst || !bytes.Equal(stored, again); isFirst = false {
		stored = again
		if again, err = readUpTo(path, 3*maxFileBytes); err != nil { // a change adds a copy and padding
			return nil, nil, fmt.Errorf("token file: %w", err)
		}
	}
	content := wholeVersion(stored)
	if len(content) > maxFileBytes {
		return nil, nil, &InvalidError{
			fmt.Sprintf("%s: has more than %d bytes; is it a token file?", path, maxFileBytes),
		}
	}
	return slices.Clip(content), info, nil
}

func readUpTo(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(file, limit))
	return content, errors.Join(err, file.Close())
}

func parse(path string, content []byte, info os.FileInfo) (*Tokens, error) {
	doc, faults := decode(content)
	if len(faults) == 0 && doc.empty() {
		faults = []lineError{
			{
				detail: "holds no token, so every caller would be refused; add one with `coordsvc token new --auth-file " +
					path + "`",
			},
		}
	}
	if err := newInvalidError(path, faults); err != nil {
		return nil, err
	}
	t := &Tokens{
		entries: doc.entries, byID: make(map[string]entry, len(doc.entries)), warnings: modeWarnings(path, info.Mode()),
		accounts: doc.accounts, byAccount: make(map[string]Account, len(doc.accounts)), byName: map[string]Entry{},
		identities: doc.identities,
	}
	for _, a := range doc.accounts {
		t.byAccount[a.Name] = a
	}
	for _, e := range doc.entries {
		t.byID[e.id] = e
		if other, known := t.byName[e.Name]; !known || e.ExpiresAt.IsZero() || other.Expired(e.ExpiresAt) {
			t.byName[e.Name] = e.Entry
		}
	}
	return t, nil
}

// modeWarnings reports a file that its group can change, or other users can read. Windows has no such modes.
func modeWarnings(path string, mode fs.FileMode) []string {
	if runtime.GOOS == "windows" || mode.Perm()&0o037 == 0 {
		return nil
	}
	return []string{
		fmt.Sprintf("%s has mode %04o: other users can read or change it; make it 0600, or 0640 for a group", path, mode.Perm()),
	}
}

// Verify returns a token's entry, which may have expired. It takes equally long for a known and an unknown token.
func (t *Tokens) Verify(token string) (Entry, bool) {
	id, ok := idOf(token)
	if !ok {
		return Entry{}, false
	}
	e, known := t.byID[id]     // an unknown id compares with a hash of zeros
	var text [tokenLength]byte // avoids an allocation for every heartbeat
	copy(text[:], token)
	sum := sha256.Sum256(text[:])
	if same := subtle.ConstantTimeCompare(sum[:], e.hash[:]) == 1; !same || !known {
		return Entry{}, false
	}
	return e.Entry, true
}

// Warnings describe the problems that do not keep the file from being used.
func (t *Tokens) Warnings() []string { return slices.Clone(t.warnings) }

// Entries returns the tokens in the file's order.
func (t *Tokens) Entries() []Entry {
	entries := make([]Entry, len(t.entries))
	for i, e := range t.entries {
		entries[i] = e.Entry
	}
	return entries
}

// Fingerprints identify a token's id and its secret, and reveal neither.
type Fingerprints struct{ ID, Secret string }

// Fingerprinted yields the tokens with their fingerprints.
func (t *Tokens) Fingerprinted() iter.Seq2[Fingerprints, Entry] {
	return func(yield func(Fingerprints, Entry) bool) {
		for _, e := range t.entries {
			if !yield(Fingerprints{ID: Fingerprint([]byte(e.id)), Secret: Fingerprint(e.hash[:])}, e.Entry) {
				return
			}
		}
	}
}

// Fingerprint returns a short hash of value.
func Fingerprint(value []byte) string {
	sum := sha256.Sum256(value)
	return hex.EncodeToString(sum[:12])
}

// Accounts returns the ServiceAccounts in the file's order.
func (t *Tokens) Accounts() []Account { return slices.Clone(t.accounts) }
