package rules

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

// auditFile stores a version of the token file, and returns the records that it adds to the audit.
func auditFile(t *testing.T, d *state.Draft, file map[string]audit.TokenFileEntry) (records []string) {
	t.Helper()
	for changes := audit.CredentialChanges(&d.State, file, "replica"); len(changes) > 0; {
		d.Open(time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC))
		changes = changes[audit.RecordCredentials(d, changes):]
		require.False(t, d.Full())
		for _, r := range d.Audited {
			c := r.Changes[0]
			records = append(records,
				fmt.Sprintf("%s %s@%s %s %s %s", r.Action, r.By, r.Address, c.Name, []byte(c.Before), []byte(c.After)))
		}
	}
	loaded := state.New()
	require.NoError(t, loaded.Load(maps.Collect(d.Records())))
	require.Empty(t, audit.CredentialChanges(&loaded, file, "next"), "the next leader finds nothing new")
	return records
}

func TestCredentialChanges_NameWhatDiffersInTheTokenFile(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	ann := audit.TokenFileEntry{
		Credential: state.Credential{Kind: "token", Name: "ann", Scope: "viewer", Fingerprint: "1", Groups: []string{}},
		AddedBy:    "root", AddedOn: "laptop",
	}
	for _, step := range []struct {
		edit func()
		want string
	}{
		{func() {}, `token.create root@laptop ann  {"name":"ann","scope":"viewer","secret":"[redacted]"}`},
		{func() { ann.Scope = "admin" }, `token.update @replica ann {"scope":"viewer"} {"scope":"admin"}`},
		{func() { ann.Fingerprint = "2" }, `token.update @replica ann {"secret":"[redacted]"} {"secret":"[redacted]"}`},
		{func() { ann.Name = "bob" }, `token.update @replica bob {"name":"ann"} {"name":"bob"}`},
		{func() { ann.Groups = []string{"b", "a"} }, `token.update @replica bob {"groups":null} {"groups":["a","b"]}`},
		{func() { slices.Reverse(ann.Groups) }, ""},
		{func() { ann.AddedBy = "eve" }, ""},
		{
			func() { ann.ExpiresAt = "2027-01-01T00:00:00Z" },
			`token.update @replica bob {"expires_at":null} {"expires_at":"2027-01-01T00:00:00Z"}`,
		},
	} {
		step.edit()
		assert.Equal(t, step.want, strings.Join(auditFile(t, d, map[string]audit.TokenFileEntry{"key": ann}), "\n"))
	}
	for i := range 60 {
		ann.Groups = append(ann.Groups, fmt.Sprint("g", i))
	}
	auditFile(t, d, map[string]audit.TokenFileEntry{"key": ann})
	ann.Groups = append(ann.Groups, "payroll")
	assert.Equal(t, []string{`token.update @replica bob {"groups":[]} {"groups":["payroll"]}`},
		auditFile(t, d, map[string]audit.TokenFileEntry{"key": ann}))
	deleted := auditFile(t, d, nil)
	require.Len(t, deleted, 1)
	assert.Contains(t, deleted[0], "token.delete @replica bob {")
}

func TestAuditCredentials_TakesAFileOfAnySize(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	var groups []string
	file := map[string]audit.TokenFileEntry{}
	for i := range 300 {
		groups = append(groups, fmt.Sprintf("%0255d", i))
		token := state.Credential{Kind: "token", Name: "a", Groups: groups}
		file[strconv.Itoa(i)] = audit.TokenFileEntry{Credential: token}
	}
	assert.Len(t, auditFile(t, d, file), len(file))
	groups[len(groups)-1] = "another"
	changed := auditFile(t, d, file)
	require.Len(t, changed, 1)
	assert.Contains(t, changed[0], "(300 names, digest ")
}
