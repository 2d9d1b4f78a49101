package audit

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The token file changes outside the service. So the leader compares it with a stored copy, and audits the differences.

// TokenFileEntry is a token, a ServiceAccount or an identity.
type TokenFileEntry struct {
	state.Credential

	// AddedBy and AddedOn are the account and the host of `coordsvc token new`; "" if the file does not say.
	AddedBy, AddedOn string
}

// CredentialChange is one difference between the token file and its stored copy.
type CredentialChange struct {
	key     string
	written *state.Credential
	by      model.Author
}

// CredentialChanges compares the token file with its stored copy. file has the file's entries by a stable key, and
// replica names the replica that has read them.
func CredentialChanges(s *state.State, file map[string]TokenFileEntry, replica string) (changes []CredentialChange) {
	author := func(action string) model.Author {
		return model.Author{Address: replica, Via: model.ViaFile, Action: action}
	}
	for _, key := range slices.Sorted(maps.Keys(file)) {
		entry := file[key]
		written := storable(entry.Credential)
		switch old := s.Credentials.Get(key); {
		case old == nil:
			by := author("token.create")
			if entry.AddedBy != "" {
				by.By = entry.AddedBy
				by.Address = entry.AddedOn
			}
			changes = append(changes, CredentialChange{key, written, by})
		case !reflect.DeepEqual(old, written):
			changes = append(changes, CredentialChange{key, written, author("token.update")})
		}
	}
	for key := range s.Credentials.All() {
		if _, kept := file[key]; !kept {
			changes = append(changes, CredentialChange{key, nil, author("token.delete")})
		}
	}
	return changes
}

// RecordCredentials stores the first changes that fit into the ledger entry, and returns their number.
func RecordCredentials(d *state.Draft, changes []CredentialChange) (stored int) {
	for ; stored < len(changes) && !d.HalfFull(); stored++ {
		c := changes[stored]
		_ = Record(d, &c.by, func() error { // an author without groups is never refused
			d.PutCredential(c.key, c.written)
			return nil
		})
	}
	return stored
}

// storable normalises a credential to the form that the store returns, so that an unchanged one compares equal.
func storable(c state.Credential) *state.Credential {
	c.Groups = abridged(c.Groups)
	c.GroupPatterns = abridged(c.GroupPatterns)
	c.Claims = abridged(c.Claims)
	c.Instances = abridged(c.Instances)
	return &c
}

// maxListBytes limits the size of a list in a credential's record. The token file has no size limit, but a ledger entry
// has.
const maxListBytes = 12 << 10

// abridged sorts a list. If the list is too long, it returns only its length and a digest.
func abridged(list []string) []string {
	sorted := slices.Sorted(slices.Values(list))
	text := strings.Join(sorted, "\n")
	if len(text) <= maxListBytes {
		return sorted
	}
	sum := sha256.Sum256([]byte(text))
	return []string{fmt.Sprintf("(%d names, digest %x)", len(list), sum[:8])}
}
