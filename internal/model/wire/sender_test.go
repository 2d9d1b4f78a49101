package wire

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestSenderOf(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]model.PeerKey{
		`{"labels":{"group":"no"},"group":"g","instance_id":7}`:  {Group: "g", InstanceID: "7"},
		"{\"zone\":\"m\xfcnchen\",\"instance_id\":\"w\"}":        {InstanceID: "w"},
		`{"group":"g","instance_id":"w","load_factor":NaN}`:      {Group: "g", InstanceID: "w"},
		`{"instance_id":"w","load_factor":NaN,"group":"unread"}`: {},
		`{"instance_id":["w"]}`:                                  {},
		`instance_id=w`:                                          {},
		`{"instance_id":`:                                        {},
	} {
		assert.Equal(t, want, SenderOf([]byte(body)), body)
	}
}
