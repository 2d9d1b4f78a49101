package auth

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOrigin_IsReadBackOrLeftOut(t *testing.T) {
	t.Parallel()
	for origin, kept := range map[Origin]bool{
		{"ann", "laptop.example"}:     true,
		{`CORP\Zoë on call`, "pc-7"}:  true,
		{"uid 65532", "coordsvc-0"}:   true,
		{"ann", ""}:                   false,
		{"ann\n  scope: admin", "pc"}: false,
	} {
		path := newFile(t)
		viewer := Principal{Name: "a", Scope: Viewer}
		_, err := Append(path, Entry{Principal: viewer, CreatedAt: created, Origin: origin})
		require.NoError(t, err)
		add(t, path, "b", Viewer)
		write(t, path, strings.ReplaceAll(content(t, path), "\n", " \r\n"))
		tokens, err := Load(path)
		require.NoError(t, err)
		if !kept {
			origin = Origin{}
		}
		assert.Equal(t, origin, tokens.Entries()[0].Origin)
		assert.Zero(t, tokens.Entries()[1].Origin)
	}
}
