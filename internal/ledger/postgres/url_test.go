package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDescribeShowsNoPassword(t *testing.T) {
	t.Parallel()
	const plain = "postgres://u@h:5432/d"
	for url, want := range map[string]string{ //nolint:gosec // no real passwords
		"postgres://u:secret@h/d":                            plain,
		"\ufeff postgresql://u:secret@h:5432/d\r\n":          plain,
		"postgresql+asyncpg://u:secret%40%2F@h/d":            plain,
		"jdbc:postgresql://h/d?user=u&password=secret":       plain,
		"postgres://u:secret@a:1,[fd00::7]:2/d":              "postgres://u@a:1,[fd00::7]:2/d",
		"":                                                   "is not of the form",
		"host=h password=secret":                             "is not of the form",
		"mysql://u:secret@h/d":                               "is not of the form",
		"postgres://u:secret/1@h/d":                          "percent-encode",
		"postgres://u:1/secret@h/d":                          "percent-encode",
		"postgres://u:1@secret@h/d":                          "percent-encode",
		"postgres://u:se@secret?x=y@h/d":                     "percent-encode",
		"postgres://u:1/secret?a=b@h/d":                      "percent-encode",
		"postgres://u:secret@h/d?gssencmode=require":         "gssencmode, which is not supported",
		"jdbc:postgresql://h/d?password=secret&sslcrl=x":     "sslcrl, which is not supported",
		"postgres://h/d?user=sa@project.iam&password=secret": "postgres://sa@project.iam@h:5432/d",
		"postgres://u:secret@h/d?ssl=yes":                    "ssl, which is not supported",
		"postgres://u:secret%@h/d":                           "percent-encode",
		"postgres://u:secret@h/d?sslmode=on":                 "sslmode is invalid",
		"postgres://u:secret@h/d?sslrootcert=/not/there":     "/not/there",
	} {
		got, err := Describe(url)
		if err != nil {
			got = err.Error()
		}
		assert.Contains(t, got, want, url)
		assert.NotContains(t, got, "secret", url)
	}
}

func TestParseSendsPostgresOnlyItsOwnParameters(t *testing.T) {
	t.Parallel()
	config, err := parse("postgres://h/d?keepalives=1&gssencmode=disable&currentSchema=x&statement_timeout=5000" +
		"&ssl=require&prepared_statement_cache_size=0&ApplicationName=x&targetServerType=primary&socketTimeout=30" +
		"&reWriteBatchedInserts=true&pool_timeout=10")
	require.NoError(t, err)
	assert.NotNil(t, config.ConnConfig.TLSConfig)
	assert.Empty(t, config.ConnConfig.Fallbacks, "no connection without TLS is tried")
	assert.Equal(t, map[string]string{"statement_timeout": "5000"}, config.ConnConfig.RuntimeParams)
}

func FuzzDescribe(f *testing.F) {
	for _, seed := range []string{"", "@", "/", "?", "#", ":", "%", ",", "1/", "1?a=", "@h/?x="} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, before string) {
		const marker = "hunter2hunter2"
		shown, err := Describe("postgres://u:" + before + marker + "@h/d")
		if err != nil {
			shown = err.Error()
		}
		if strings.Contains(shown, marker) {
			t.Errorf("%q shows the password: %s", before, shown)
		}
	})
}
