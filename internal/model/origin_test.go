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
		"applied without a source":  {Origin{}, nil, AppliedByAdmin, Origin{"", AppliedByAdmin}},
		"applied after an upgrade":  {unmarked, new("a"), AppliedByAdmin, ofAdmin},
		"changed by hand":           {ofAdmin, new("a"), "", ofAdmin},
		"changed by hand, unmarked": {unmarked, new("a"), "", unmarked},
		"applied by other files":    {ofAdmin, nil, AppliedByTeam, ofAdmin},
		"moved":                     {ofTeam, new("b"), "", Origin{Source: "b"}},
		"released":                  {Origin{"", AppliedByAdmin}, new(""), "", Origin{}},
	} {
		assert.Equal(t, c.want, c.old.After(c.source, c.by), name)
	}
}
