package web

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

func TestPageLinks_LeadThroughAListThatBeginsWithItsTrouble(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("z")
		var many []string
		for i := range 2*subscriptionsPerPage + 5 {
			many = append(many, fmt.Sprint("a-", i))
		}
		f.beat("a", many...)
		first := "/subscriptions"
		second := f.link(first, "Next")
		third := f.link(second, "Next")
		assert.Regexp(t, `^Subscriptions 50 of 106 \D+ work-z .* a-0 .* a-48 `, f.reads(first+"#subscriptions"))
		assert.Regexp(t, `^Subscriptions 6 of 106 \D+-99 .* a-104 Running a First Previous$`, f.reads(third+"#subscriptions"))
		assert.Equal(t, []string{first, second}, []string{f.link(third, "First"), f.link(third, "Previous")})
		assert.Equal(t, first, f.link(second, "Previous"))
	})
}

func TestPageLinks_KeepTheAddressShort(t *testing.T) {
	p := &screen{site: &site{}}
	follow := func(label, next string) bool {
		for _, l := range p.pageLinks(paramCursor, next) {
			if to, err := url.Parse(l.Href); l.Label == label && err == nil {
				p.view = view{params: to.Query()}
				return true
			}
		}
		return false
	}
	cursor := func(page int) string { return fmt.Sprintf("%0400d", page) }
	for page := range 100 {
		require.True(t, follow("Next", cursor(page)))
	}
	assert.Less(t, len(p.get(paramCursor)), maxTrailBytes)
	for page := 98; follow("Previous", ""); page-- {
		assert.Equal(t, cursor(page), p.cursorOf(paramCursor))
	}
	assert.True(t, follow("First", ""))
}

func TestAudit_FindsOnlyWhoHasDismissedASubscription(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.beat("w", "first", "second", "third")
		time.Sleep(16 * time.Second)
		for _, o := range f.Reader().PeerOrphans(model.PeerKey{Group: model.DefaultGroup, InstanceID: "w"}, 2).Items {
			do(t, f.site, "/actions/dismiss?orphan="+o.ID)
		}
		f.shows("/audit?q=third#audit", "No change matches.")
		f.shows("/audit?q=SECON#audit", "Changes by operators 1 ", "orphan second state : open → dismissed")
	})
}

func TestJournal_SearchesAsTheAuditDoes(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.beat("w", "Invoices-&-more")
		f.beat("other", "mail")
		hits := map[string]int{"invoices-&": 1, "JOINED voice": 1, "peer.joined": 2, "instance_id": 0}
		for search, finds := range hits {
			list, err := f.Reader().Events(query.EventQuery{Q: search})
			require.NoError(t, err)
			assert.Len(t, list.Items, finds, search)
		}
	})
}

func TestAskAssign_OffersOnlyWorkersThatCanTakeTheWork(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		orphan := f.crash("z")
		for _, id := range []string{"elected", "standby"} {
			lease := coordinator.Lease{Name: "e", Identity: id + "/4f2a", TTL: time.Minute}
			_, _, err := f.AcquireElection(t.Context(), lease)
			require.NoError(t, err)
			f.beat(id)
		}
		f.must(f.Heartbeat(t.Context(), model.Heartbeat{
			InstanceID: "cron", Subscriptions: []string{"backup"}, NextRunWithin: time.Hour,
		}))
		f.shows("/actions/assign?orphan="+orphan, "No worker of this group can take it over.")
		f.beat("spare")
		assert.Regexp(t, `Choose a worker spare · [^·]+ Assign`, f.reads("/actions/assign?orphan="+orphan))
		plan, err := f.MakePlan(t.Context(), coordinator.PlanRequest{Strategy: model.StrategyLeastLoaded})
		require.NoError(t, err)
		assert.Equal(t, "spare", plan.Choices[0].TargetInstanceID)
	})
}

func TestAssignmentRow_NamesEachEnd(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		orphan := f.crash("z")
		f.beat("spare")
		asked := model.Assignment{TargetInstanceID: "spare", Subscriptions: []string{"work-z"}}
		withdrawn, err := f.Assign(t.Context(), asked)
		require.NoError(t, err)
		f.must(f.WithdrawAssignment(t.Context(), withdrawn.ID))
		f.must(f.Assign(t.Context(), asked))
		f.must(f.DismissOrphan(t.Context(), orphan, ""))
		assert.Regexp(t, `work-z Unneeded .* work-z Withdrawn`, f.reads("/assignments?show=all#assignments"))
	})
}

func TestSuggestGroups_MatchesAnyPartInAnyCase(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.beat("w")
		f.must(f.Heartbeat(t.Context(), model.Heartbeat{Group: "Faults", InstanceID: "w"}))
		assert.JSONEq(t, `["Faults", "default"]`, get(t, f.site, groupNamesPath+"?q=faul").Body.String())
		assert.JSONEq(t, `[]`, get(t, f.site, groupNamesPath+"?q=x").Body.String())
	})
}

func TestDescribeInvalid_UsesTheFormsLabels(t *testing.T) {
	t.Parallel()
	fields := []views.Field{{Name: paramPeers, Key: "instance_id", Label: "Workers", Max: "4"}}
	wrong := &model.InvalidError{Fields: []model.FieldError{{Pointer: "/instance_id", Detail: "has 6 bytes"}}}
	assert.Equal(t, "Workers is too long.", describeInvalid(wrong, fields, url.Values{paramPeers: {strings.Repeat("é", 3)}}))
}
