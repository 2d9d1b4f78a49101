package web

import (
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestIncidentPage_TellsWhatStoppedAndWhatOperatorsDid(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		orphan := f.crash("gone")
		time.Sleep(model.DefaultWorkload("").AlertAfter + time.Second)
		page := f.link("/groups/default", "Incident")
		f.shows(page, "1 subscription is without a worker", "work-gone", "No chat or pager has got a message")

		do(t, f.site, f.link(page, "Acknowledge"))
		f.shows("/alarms", "Open incidents 1", "Someone is on it.")
		do(t, f.site, "/actions/dismiss?orphan="+orphan)
		f.shows(page, "Ended", "1 subscription was dismissed or removed", "Acknowledged", "orphan.dismiss")
		f.shows("/alarms", "Nothing needs attention.", "Past incidents 1")
		f.shows("/alarms?to=1h", "No incident lies in this period.")
	})
}
