package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDescribeShowsNoPassword(t *testing.T) {
	t.Parallel()
	const plain = "postgres://u@h:5432/d"
	for url, want := range map[string]string{ //nolint:gosec // no real passwords
		"postgres://u:secret@h/d":                        plain,
		"\ufeff postgresql://u:secret@h:5432/d\r\n":      plain,
		"postgresql+asyncpg://u:secret%40%2F@h/d":        plain,
		"jdbc:postgresql://h/d?user=u&password=secret":   plain,
		"postgres://u:secret@a:1,[fd00::7]:2/d":          "postgres://u@a:1,[fd00::7]:2/d",
		"":                                               "is not of the form",
		"host=h password=secret":                         "is not of the form",
		"mysql://u:secret@h/d":                           "is not of the form",
		"postgres://u:secret/1@h/d":                      "percent-encode",
		"postgres://u:1/secret@h/d":                      "percent-encode",
		"postgres://u:1@secret@h/d":                      "percent-encode",
		"postgres://u:secret%@h/d":                       "percent-encode",
		"postgres://u:secret@h/d?sslmode=on":             "sslmode is invalid",
		"postgres://u:secret@h/d?sslrootcert=/not/there": "/not/there",
	} {
		got, err := Describe(url)
		if err != nil {
			got = err.Error()
		}
		assert.Contains(t, got, want, url)
		assert.NotContains(t, got, "secret", url)
	}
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
		if strings.Contains(shown, marker) && !strings.Contains(before, "=") { // else it is a parameter's value
			t.Errorf("%q shows the password: %s", before, shown)
		}
	})
}
