package web

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestWordings_EachTypeOfEventHasASentence(t *testing.T) {
	p := &screen{site: &site{}}
	for _, kind := range model.EventTypes() {
		assert.True(t, strings.HasSuffix(usualWording(kind).sentence, "."), kind)
		assert.NotNil(t, p.sentence(usualWording(kind).sentence, &model.EventData{}, false), kind)
	}
}

func TestFoldHandovers_ACleanHandoverIsOneRowAndAnAlarmIsNotHidden(t *testing.T) {
	withPods(t, func(_ *testing.T, f *pods) {
		f.start("default", "old", "1", "s")
		f.leave("old", time.Minute)
		f.shows("/events#events", "old began to drain. It needed a successor for s.")
		f.live(time.Second)
		f.leave("old", 0)
		f.start("default", "new", "2", "s")
		f.live(time.Second)
		f.shows("/events?group=default#events",
			"new joined. peer.joined 00:00:00 old stopped. It handed s over to new. 5 events 00:00:00 old joined.")
		f.shows(f.link("/events", "5 events"), "new took s over from old. orphan.resolved", "orphan.escalated")

		f.leave("new", 0)
		f.live(2 * time.Minute)
		f.start("default", "late", "2", "s")
		f.live(time.Second)
		f.shows("/events#events", "new stopped. It needed a successor for s.",
			"Alarm: new left s without a worker.", "late took s over from new.")
	})
}
