package model

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOrigin_After(t *testing.T) {
	t.Parallel()
	ofTeam, ofAdmin, unmarked := Origin{"a", AppliedByTeam}, Origin{"a", AppliedByAdmin}, Origin{Source: "a"}
	for name, c := range map[string]struct {
		old    Origin
		source *string
		by     Applier
		want   Origin
	}{
		"applied without a source":     {Origin{}, nil, AppliedByAdmin, Origin{"", AppliedByAdmin}},
		"applied after an upgrade":     {unmarked, new("a"), AppliedByAdmin, ofAdmin},
		"changed by hand":              {ofAdmin, new("a"), "", ofAdmin},
		"changed by hand, unmarked":    {unmarked, new("a"), "", unmarked},
		"a team takes its files over":  {ofAdmin, new("a"), AppliedByTeam, ofTeam},
		"the admin runs a team's file": {ofTeam, new("a"), AppliedByAdmin, ofTeam},
		"moved":                        {ofTeam, new("b"), "", Origin{Source: "b"}},
		"released":                     {Origin{"", AppliedByAdmin}, new(""), "", Origin{}},
	} {
		assert.Equal(t, c.want, c.old.After(c.source, c.by), name)
	}
}
