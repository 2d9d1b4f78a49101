package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func membersAsJSON(saved string) (string, error) {
	text, err := readText("-", strings.NewReader(saved))
	if err != nil {
		return "", err
	}
	file, err := parseMembers(text)
	if err != nil {
		return "", err
	}
	encoded, err := json.Marshal(file.members)
	return string(encoded), err
}

func TestParseMembers_GivesTheSameHoweverTheFileWasSaved(t *testing.T) {
	t.Parallel()
	for want, forms := range map[string][]string{
		`{"a": null, "b": null}`: {
			"a # big\nb", "\ufeffa \r\n\r\n# c\r\nb\r\na\r\n", "a\rb\r", "\xff\xfea\x00\n\x00b\x00", "Name\na\nb\n",
			"\"a\"\n\"b\"\n", `["a", "b"]`, `{"a": null, "b": null}`, `[{"subscription": "a"}, {"subscription": "b"}]`,
		},
		`{"a": {"plan": "gold, 1"}, "b": {"plan": ""}}`: {
			"# c\nname,plan\na,\"gold, 1\"\nb,\n", "\ufeffplan;Subscription;\r\ngold, 1;a;\r\n;b;\r\n;;\r\n",
			"plan\tname\ngold, 1\ta\n\tb", "name, plan\na, \"gold, 1\"\n \nb, \n",
			`[{"subscription": "a", "config": {"plan": "gold, 1"}}, {"subscription": "b", "config": {"plan": ""}}]`,
		},
		`{}`: {"", "\n# none\n", "name,plan\n", "[]"},
	} {
		for _, saved := range forms {
			got, err := membersAsJSON(saved)
			require.NoError(t, err, "%q", saved)
			assert.JSONEq(t, want, got, "%q", saved)
		}
	}
}

func TestParseMembers_NamesTheMistake(t *testing.T) {
	t.Parallel()
	for saved, want := range map[string]string{
		"a,gold\nb,free":               "CSV needs a header row",
		"name,plan\na":                 `the row ["a"] has 1 columns`,
		"name,plan\na,1\na,2":          `"a" appears twice`,
		"name\n\"a":                    "not CSV",
		`["a",]`:                       "not JSON",
		`[{"subscription":"a","x":1}]`: "JSON must be",
		`{"tenants":["a","b"]}`:        "JSON must be",
		"name,subscription\nAcme,a":    "has both",
		"m\xfcller":                    "UTF-8",
		"a\x00\n\x00":                  "UTF-8",
	} {
		_, err := membersAsJSON(saved)
		assert.ErrorContains(t, err, want, "%q", saved)
	}
}

func TestParseMembers_WarnsOfHeadingsAndEmptyNames(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"slug\nacme":                     `^the first row "slug" looks like a heading`,
		"\"Tenant ID\"\n\"acme\"":        `^the first row "Tenant ID"`,
		"madrid\nslug":                   "^$",
		"# c\nname,plan\n,1\n\na,1\n ,2": "^line 3 has no name; line 6 has no name$",
		`[{"subscription": ""}]`:         "^item 1 has no name$",
	} {
		file, err := parseMembers(text)
		require.NoError(t, err, text)
		assert.Regexp(t, want, strings.Join(file.warnings, "; "), text)
	}
}

func FuzzParseMembers(f *testing.F) {
	for _, seed := range []string{"a\nb", "name;x\na;1", `{"a":1}`, `[{"subscription":"a"}]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if file, err := parseMembers(text); err == nil {
			_, err := json.Marshal(file.members)
			assert.NoError(t, err)
		}
	})
}
