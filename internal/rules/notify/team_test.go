package notify

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWants_ATeamsWebhookGetsNoEventOfTheService(t *testing.T) {
	t.Parallel()
	w := &state.Webhook{Enabled: true, EventTypes: []string{"*"}, Groups: []string{"own"}, OfTeam: true}
	for group, want := range map[string]bool{"own": true, "other": false, "": false} {
		e := &model.Event{Type: model.EventWebhookDisabled, Data: model.EventData{Group: group}}
		assert.Equal(t, want, wants(w, e), group)
	}
}
