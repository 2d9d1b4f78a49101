package query

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestAuditQuery_FindsWhatARowShows(t *testing.T) {
	t.Parallel()
	record := &state.AuditRecord{Author: model.Author{Action: "peer.cordon"}, Group: "shop", Changes: []model.Change{{
		Kind: "peer", Name: "w-1",
		Before: []byte(`{"cordon_reason":"old"}`), After: []byte(`{"cordon_reason":"a \"b\""}`),
	}}}
	for text, found := range map[string]bool{
		"": true, "shop w-1": true, `cordon reason: old → a "b"`: true, "no token": true, "SHOP": true,
		"shop w-2": false, "ann": false,
	} {
		assert.Equal(t, found, searchFor(text).findsInAudit(record), text)
	}
}
