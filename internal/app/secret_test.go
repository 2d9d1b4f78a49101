package app_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// pipeWith returns a path as a shell's <(command) does.
func pipeWith(t *testing.T, text []byte) string {
	t.Helper()
	r, w, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, r.Close()) })
	_, err = w.Write(text)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return fmt.Sprint("/dev/fd/", r.Fd())
}

func TestValidateNamesAPipeThatWouldBeReadAgain(t *testing.T) {
	o := options(t)
	o.Bus.URLFile = pipeWith(t, []byte("redis://127.0.0.1"))
	o.Store.URLFile = pipeWith(t, []byte("etcd://127.0.0.1"))
	o.Store.TLS.CAFile = pipeWith(t, nil)
	err := o.Validate()
	assert.ErrorContains(t, err, "store-ca-file: "+o.Store.TLS.CAFile+" is a pipe")
	assert.ErrorContains(t, err, o.Bus.URLFile+" is a pipe")
	assert.ErrorContains(t, err, o.Store.URLFile+" is a pipe")
}
