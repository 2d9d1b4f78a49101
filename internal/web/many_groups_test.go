package web

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestPages_CountAndListEveryOneOfManyGroups(t *testing.T) {
	const groups, firstDown = 260, 210
	withFleet(t, func(t *testing.T, f *fleet) {
		beat := func(upTo int) {
			for i := range upTo {
				f.must(f.Heartbeat(t.Context(), model.Heartbeat{
					Group: fmt.Sprintf("g%03d", i), InstanceID: "w", Subscriptions: []string{"a", "b"},
				}))
			}
		}
		beat(groups)
		for range 5 {
			time.Sleep(10 * time.Second)
			beat(firstDown)
		}
		f.shows("/", "(100) coordsvc", "g210 is down.", "49 more groups need attention", "Groups 40 of 260")
		f.shows("/alarms", "Open incidents 25 of 50")
		f.shows(f.link("/alarms", "Next"), "Open incidents 25 of 50", "Previous")
		f.shows("/groups/g100", "50 more groups need attention")

		listed := map[string]bool{}
		for page := "/"; page != ""; page = f.link(page, "Next") {
			table := f.reads(page + "#fleet")
			for _, group := range numberedGroup.FindAllString(table, -1) {
				listed[group] = true
			}
		}
		assert.Len(t, listed, groups)
	})
}

var numberedGroup = regexp.MustCompile(`g\d{3}`)
