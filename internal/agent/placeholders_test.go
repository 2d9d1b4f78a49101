package agent

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFillPlaceholders(t *testing.T) {
	t.Parallel()
	const script = "poll {subscription}"
	for _, c := range []struct{ argument, name, want, refusal string }{
		{argument: script, name: "t-müller@a.example/1", want: "poll t-müller@a.example/1"},
		{argument: "{subscription}", name: "t-x;touch marker", want: "t-x;touch marker"},
		{argument: `poll "$COORDSVC_SUBSCRIPTION"`, name: "-x;y", want: `poll "$COORDSVC_SUBSCRIPTION"`},
		{argument: "--list={list}", name: "t-1", want: "--list=my files/list"},
		{argument: script, name: "t-x;touch marker", refusal: "COORDSVC_SUBSCRIPTION"},
		{argument: script, name: "t-$(id)", refusal: "a shell interprets"},
		{argument: script, name: "t-`id`", refusal: "a shell interprets"},
		{argument: script, name: "t-a b", refusal: "a shell interprets"},
		{argument: script, name: "t-'", refusal: "a shell interprets"},
		{argument: script, name: "t-*", refusal: "a shell interprets"},
		{argument: "--shard={index}", name: "t-a|b", refusal: "COORDSVC_INDEX"},
		{argument: "{subscription}", name: "--delete", refusal: "a dash"},
		{argument: script, name: "-rf", refusal: "a dash"},
		{argument: "{index}", name: "t--rf", refusal: "a dash"},
	} {
		got, err := fillPlaceholders([]string{"run", c.argument},
			map[string]string{"subscription": c.name, "index": c.name[2:], "list": "my files/list"})
		if c.refusal != "" {
			assert.ErrorContains(t, err, c.refusal, c)
		} else {
			assert.Equal(t, []string{"run", c.want}, got, c)
		}
	}
}
