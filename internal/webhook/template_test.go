package webhook

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

func faultOfTemplate(text string) error {
	var f fieldErrors
	checkTemplate(&state.Webhook{Template: cleanTemplate(text)}, &f)
	return f.err()
}

func TestCheckTemplate_NamesTheMistake(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"\ufeff{\"a\": {\"b\": \"{{ text }}\"}}\r\n": "",
		"":                             "is required",
		"{\n\"a\": {{text}}}":          "not JSON in line 2",
		`{"a": "{{.Text}}"}`:           "the placeholders are group, key, link, status,",
		`{"a": "{{text}"}`:             "without its }}",
		strings.Repeat("1", (8<<10)+1): "at most 8192",
	} {
		if want == "" {
			assert.NoError(t, faultOfTemplate(text))
		} else {
			assert.ErrorContains(t, faultOfTemplate(text), want)
		}
	}
}

func TestCheckTemplate_AcceptsThoseOfTheManual(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/details/receivers.md")
	require.NoError(t, err)
	found := regexp.MustCompile("(?s)```json\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	require.Len(t, found, 5)
	for _, block := range found {
		assert.NoError(t, faultOfTemplate(block[1]))
	}
}

func FuzzFillTemplate(f *testing.F) {
	f.Add(`{"a": "{{title}}"}`, `", "b": "@everyone <users/all> {{link}}\`)
	f.Add(`["\\{{group}}{{{text}}}"]`, "\x00\xff[a](http://b)")
	f.Fuzz(func(t *testing.T, template, text string) {
		if faultOfTemplate(template) != nil {
			return
		}
		w := &state.Webhook{Template: cleanTemplate(template)}
		fill := func(text string) []byte {
			body, err := json.Marshal(fillTemplate(w, &message{lines: []string{text}, group: text})[0])
			require.NoError(t, err)
			return body
		}
		strs := regexp.MustCompile(`"(\\.|[^"\\])*"`)
		assert.Equal(t, strs.ReplaceAll(fill(""), nil), strs.ReplaceAll(fill(text), nil), "a value adds no field")
		assert.NotRegexp(t, "[@<]([^\u200b]|$)", escapeMentions(text))
	})
}
