//go:build e2e && engines

package e2e

import (
	"crypto/rand"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// rotate runs the service on a bus whose user is replaced. replace must also close the old user's connections.
func rotate(t *testing.T, broker string, replace func(old, user, password string)) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "url")
	first, second := rand.Text(), rand.Text()
	save := func(user, password string) {
		u, err := url.Parse(broker)
		require.NoError(t, err)
		u.User = url.UserPassword(user, password)
		require.NoError(t, os.WriteFile(file, []byte("\ufeff"+u.String()+"\r\n"), 0o600))
	}
	replace("", first, "hidden")
	save(first, "hidden")
	s := serve(t, t.TempDir(), "--bus-url-file", file, "--bus-prefix", first, "--cluster", first)
	eventually(t, "the bus is ready", func() bool { return s.reasons() == "[]" })
	require.NoError(t, os.Remove(file))
	replace(first, second, "hidden/?@")
	eventually(t, "the broker refuses", func() bool { return strings.Contains(s.reasons(), "password") })
	save(second, "hidden/?@")
	eventually(t, "the bus is ready again", func() bool { return s.reasons() == "[]" })
	assert.NotContains(t, s.logged(), "hidden")
}

func TestRedisPasswordRotatesWithoutARestart(t *testing.T) {
	t.Parallel()
	broker := engine.SharedRedis(t).URL()
	options, err := redis.ParseURL(broker)
	require.NoError(t, err)
	admin := redis.NewClient(options)
	rotate(t, broker, func(old, user, password string) {
		require.NoError(t, admin.ACLSetUser(t.Context(), user, "on", ">"+password, "~*", "&*", "+@all").Err())
		require.NoError(t, admin.ACLDelUser(t.Context(), old).Err())
	})
	require.NoError(t, admin.Close())
}

func TestRabbitMQPasswordRotatesWithoutARestart(t *testing.T) {
	t.Parallel()
	rabbit := engine.SharedRabbitMQ(t)
	ctl := func(args ...string) {
		_, err := rabbit.Ctl(args...)
		require.NoError(t, err)
	}
	rotate(t, rabbit.URL(1), func(old, user, password string) {
		ctl("add_user", user, password)
		ctl("set_permissions", user, ".*", ".*", ".*")
		if old != "" {
			ctl("delete_user", old)
		}
	})
}
