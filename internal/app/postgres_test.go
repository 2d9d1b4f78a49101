package app_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/app"
)

func TestValidateNamesWhatIsWrongWithPostgres(t *testing.T) {
	for want, change := range map[string]func(*app.Options){
		"postgres-url: is not of the form":      func(o *app.Options) { o.Postgres.URL = "db:5432" },
		"postgres-url: contradicts consul-addr": func(o *app.Options) { o.Consul.Addr = "127.0.0.1:8500" },
		"contradicts postgres-url":              func(o *app.Options) { o.Postgres.URLFile = "url" },
		"postgres-url-file: open /not/there":    func(o *app.Options) { o.Postgres.URL, o.Postgres.URLFile = "", "/not/there" },
		"postgres-lease: 100ms":                 func(o *app.Options) { o.Postgres.Lease = 100 * time.Millisecond },
		"postgres-schema":                       func(o *app.Options) { o.Postgres.Schema = "pg_catalog" },
	} {
		o := options(t)
		o.Postgres.URL = "postgres://db/events"
		assert.NoError(t, o.Validate())
		change(&o)
		assert.ErrorContains(t, o.Validate(), want)
	}
}
