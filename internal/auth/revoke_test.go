package auth

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRevoke_RemovesOnlyTheLinesOfItsTokens(t *testing.T) {
	t.Parallel()
	token := func(name string, day int) string {
		return fmt.Sprintf("- id: aaaaaaa%d\n  name: %s\n  scope: admin\n  hash: sha256:%064d\n"+
			"  created_at: 2026-01-0%[1]dT00:00:00Z\n  groups:\n    - g\n", day, name, 0)
	}
	const head, pods = "# ours\ntokens:\n", "# pods\nservice_accounts: [{namespace: a, name: b, scope: worker}]\n"
	newer, other, older := token("ann", 3), "# stays\n"+token("bob", 2), token("ann", 1)
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	anchored := strings.Replace(older, "admin", "&s admin", 1) + strings.Replace(other, "admin", "*s", 1)
	for name, c := range map[string]struct {
		file, want, refusal string
		keepNewest          bool
	}{
		"all of a name":   {file: head + newer + other + older + pods, want: head + other + pods},
		"a rotation":      {file: head + newer + other + older, keepNewest: true, want: head + newer + other},
		"from Windows":    {file: crlf("\ufeff" + head + older + other), want: crlf("\ufeff" + head + other)},
		"only pods stay":  {file: head + older + pods, want: head + pods},
		"an unknown name": {file: head + other, refusal: `no token with the name "ann"`},
		"the last one":    {file: head + older, refusal: "add another token first"},
		"an anchor":       {file: head + anchored, refusal: "remove it by hand"},
	} {
		path := filepath.Join(t.TempDir(), "tokens.yaml")
		require.NoError(t, os.WriteFile(path, []byte(c.file), 0o600))
		if _, err := Revoke(path, "ann", c.keepNewest); c.refusal == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, c.refusal, name)
			c.want = c.file
		}
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, c.want, string(got), name)
	}
}
