package web

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDismissal_CanBeFoundWithItsAuthorAndItsReason(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		id := f.crash("gone")
		ann := author.WithAuthor(requestBy(t, auth.Principal{Name: "ann", Scope: auth.Operator}), model.ViaDashboard,
			"orphan.dismiss")
		f.must(f.DismissOrphan(ann.Context(), id, `retired with "v2" & v3`))

		f.shows("/subscriptions/work-gone", `Dismissed by ann: retired with "v2" & v3`)
		for _, typed := range []string{"ANN", "work-gone", "+retired+with+%22v2%22+%26+", "dashboard"} {
			f.shows("/audit?q="+typed, "Changes by operators 1")
		}
		f.shows("/audit?q=nothing", "No change matches.")
		f.shows(f.link("/groups/default", "Audit"), "orphan.dismiss")
		f.shows("/audit?group=other", "No change matches.")
	})
}

func TestAskDismiss_SaysThatADeclaredSubscriptionKeepsItsAlarm(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		const keeps = "A workload declares work-gone, so the alarm goes on"
		dialog := "/actions/dismiss?orphan=" + f.crash("gone")
		assert.NotContains(t, f.reads(dialog), keeps)

		w := model.DefaultWorkload(model.DefaultGroup)
		w.Subscriptions = []string{"work-gone"}
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		f.shows(dialog, keeps)
		do(t, f.site, dialog)
		time.Sleep(w.AlertAfter + time.Second)
		f.shows("/alarms", "Open incidents 1")
	})
}

func requestBy(t *testing.T, p auth.Principal) *http.Request {
	t.Helper()
	return httptest.NewRequestWithContext(auth.With(t.Context(), p), http.MethodPost, "/", http.NoBody)
}
