package app_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

func TestCopyStore_NamesTheTargetsOwnFlags(t *testing.T) {
	o := options(t)
	o.Store.URL = "etcd://127.0.0.1:1"
	file := filepath.Join(t.TempDir(), "url")
	require.NoError(t, os.WriteFile(file, []byte("redis://127.0.0.1:1"), 0o600))
	for want, c := range map[string]app.CopyOptions{
		"to-url-file: open absent":              {ToURLFile: "absent"},
		"to-ca-file: open absent":               {ToURLFile: file, ToTLS: endpoint.TLSFiles{CAFile: "absent"}},
		"to-url-file: has a scheme without TLS": {ToURLFile: file, ToTLS: endpoint.TLSFiles{CAFile: file}},
	} {
		c.From = app.StoreEtcd
		c.To = app.StoreRedis
		_, err := app.CopyStore(t.Context(), o, c)
		assert.ErrorContains(t, err, want)
	}
}
