package web

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestAct_EveryActionIsAskedThenDoneThenTold(t *testing.T) {
	tests := map[string]struct {
		stage          func() *stage
		path           string
		fill           []string
		deed           []string
		back, resultOf string
	}{
		"drain": {
			rollout, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&back=%2Fpeers%2Fx%3Fgroup%3Dorders",
			[]string{"reason", "old node"},
			[]string{"drain orders-worker-85c6d-kf8ww old node"},
			"/peers/x?group=orders", "orders-worker-85c6d-kf8ww is asked to drain",
		},
		"drain several": {
			rollout,
			"/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&peer=billing%2Fbilling-consumer-2&peer=orders%2Forders-worker-7d9f4-9bbrt",
			nil,
			[]string{"drain billing-consumer-2 ", "drain orders-worker-85c6d-kf8ww "},
			"/",
			"2 workers asked to drain 1 needed no change.",
		},
		"drain all": {
			requested, "/actions/drain?all=1&group=orders&status=healthy&back=%2Fpeers", nil,
			[]string{"drain orders-worker-85c6d-kf8ww ", "drain orders-worker-85c6d-q7t2c "},
			"/peers",
			"2 workers asked to drain 1 needed no change.",
		},
		"withdraw": {
			requested, "/actions/withdraw?peer=orders%2Forders-worker-85c6d-4mmzz", nil,
			[]string{"withdraw orders-worker-85c6d-4mmzz"},
			"/",
			"orders-worker-85c6d-4mmzz is no longer asked to drain",
		},
		"cancel": {
			rollout, "/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-9bbrt", nil,
			[]string{"cancel orders-worker-7d9f4-9bbrt"},
			"/", "The drain of orders-worker-7d9f4-9bbrt is cancelled",
		},
		"forget": {
			rollout, "/actions/forget?peer=shipping%2Fshipping-poller-d&back=%2Fpeers", nil,
			[]string{"forget shipping-poller-d"},
			"/peers", "shipping-poller-d is forgotten",
		},
		"dismiss": {
			rollout, "/actions/dismiss?orphan=o3",
			[]string{"reason", "retired"},
			[]string{"dismiss o3 retired"},
			"/",
			"orders.audit is dismissed",
		},
		"dismiss some": {
			rollout, "/actions/dismiss?orphan=o1&orphan=o5&orphan=o6", nil,
			[]string{"dismiss o1 ", "dismiss o5 "},
			"/",
			"2 orphans dismissed",
		},
		"dismiss all": {
			rollout, "/actions/dismiss?all=1&group=billing", nil,
			[]string{"dismiss o4 ", "dismiss o5 "},
			"/",
			"2 orphans dismissed",
		},
		"assign": {
			draining, "/actions/assign?orphan=w2",
			[]string{"target", "orders-worker-85c6d-4mmzz"},
			[]string{"assign orders-worker-85c6d-4mmzz [orders.export.nightly] from orders-worker-7d9f4-9bbrt"},
			"/",
			"orders-worker-85c6d-4mmzz is asked to take orders.export.nightly",
		},
		"assign several": {
			draining, "/actions/assign?orphan=w2",
			[]string{"target", "orders-worker-85c6d-4mmzz", "with", "1"},
			[]string{
				"assign orders-worker-85c6d-4mmzz [orders.export.nightly orders.refunds orders.stock orders.archive] from orders-worker-7d9f4-9bbrt",
			},
			"/", "orders-worker-85c6d-4mmzz is asked to take 4 subscriptions",
		},
		"plan": {
			planned, "/actions/plan?group=orders&back=%2Fassignments",
			[]string{"strategy", "sticky"},
			[]string{"plan orders sticky"},
			"/plans/pln_made",
			"The plan is made",
		},
		"plan, no group": {
			planned, "/actions/plan", nil,
			[]string{"plan billing least_loaded"},
			"/plans/pln_made",
			"The plan is made",
		},
		"plan, too many groups to list": {
			manyGroups, "/actions/plan",
			[]string{"in", "group-100"},
			[]string{"plan group-100 least_loaded"},
			"/plans/pln_made",
			"The plan is made",
		},
		"apply": {
			planned, "/actions/apply-plan?plan=pln_new&back=%2Fplans%2Fpln_new", nil,
			[]string{"apply pln_new"},
			"/plans/pln_new", "The plan is applied 3 subscriptions to 3 workers",
		},
		"hand over": {
			leading, "/actions/hand-over?back=%2Fsystem", nil,
			[]string{"hand over "},
			"/system",
			"Leadership is handed over",
		},
		"test": {
			hooked, "/actions/test?webhook=wh_1&back=%2Fwebhooks%2Fwh_1", nil,
			[]string{"test wh_1"},
			"/webhooks/wh_1",
			"A test is on its way msg_test",
		},
		"enable": {
			hooked, "/actions/enable?webhook=wh_3", nil, []string{"enable wh_3 true"}, "/", "The webhook is enabled",
		},
		"disable": {
			hooked, "/actions/disable?webhook=wh_1", nil, []string{"enable wh_1 false"}, "/", "The webhook is disabled",
		},
		"silence": {
			silencing, "/actions/silence?back=%2Fwebhooks",
			[]string{"in", "orders", "peers", "w-*", "reason", "disks"},
			[]string{"silence orders/w-*/ for 1h0m0s: disks"},
			"/webhooks",
			"Deliveries are silenced for group orders, workers w-*",
		},
		"end silence": {
			silencing, "/actions/end-silence?silence=sil_1&back=%2Fwebhooks", nil,
			[]string{"end sil_1"},
			"/webhooks",
			"The silence has ended",
		},
		"retry all": {
			hooked, "/actions/retry-all?webhook=wh_1", nil, []string{"retry msg_4"}, "/", "1 delivery due now",
		},
		"retry": {
			hooked, "/actions/retry?delivery=msg_4", nil, []string{"retry msg_4"}, "/", "The delivery is due now",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := test.stage()
			var counted []string
			h, err := New(Options{
				Service: s, Reader: s, Webhooks: s.hooks, Now: func() time.Time { return now },
				OnAction: func(action string, _ int) { counted = append(counted, action) },
			})
			require.NoError(t, err)
			action, _, _ := strings.Cut(strings.TrimPrefix(test.path, "/actions/"), "?")
			assert.Contains(t, counted, action, "it is counted from 0 on")
			counted = nil
			page := get(t, h, test.path)
			require.Equal(t, http.StatusOK, page.Code)
			assert.Empty(t, s.deeds.all(), "asking does nothing")
			w := do(t, h, test.path, test.fill...)
			assert.Equal(t, http.StatusSeeOther, w.Code, w.Body.String())
			assert.Equal(t, test.back, w.Header().Get("Location"))
			assert.Equal(t, test.deed, s.deeds.all())
			assert.Equal(t, test.resultOf, resultOf(t, h, w))
			assert.Equal(t, []string{action}, counted)
		})
	}
}

func TestDecide_WhatChangedMeanwhileIsToldAndNothingIsDone(t *testing.T) {
	for name, test := range map[string]struct {
		stage  func() *stage
		path   string
		change func(*stage)
	}{
		"another process": {
			rollout, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww",
			func(s *stage) { s.peers[6].Incarnation = "restarted" },
		},
		"somebody joined": {
			rollout, "/actions/drain?all=1&group=orders",
			func(s *stage) { s.peers = append(s.peers, peer("orders", "newcomer", model.StatusHealthy, 0)) },
		},
		"it has another orphan": {
			rollout, "/actions/forget?peer=shipping%2Fshipping-poller-d", func(s *stage) { s.peers[12].OpenOrphans++ },
		},
		"another drain": {
			rollout, "/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-9bbrt",
			func(s *stage) { s.peers[1].Shutdown.Deadline = now.Add(time.Hour) },
		},
		"somebody claims it": {
			rollout, "/actions/dismiss?orphan=o5",
			func(s *stage) {
				s.orphans[4].Claim = &query.Claim{Claim: state.Claim{
					ID: "c9", Holder: "x",
				}}
			},
		},
		"another orphan": {
			rollout, "/actions/dismiss?all=1", func(s *stage) { s.orphans = append(s.orphans, crowded().orphans[0]) },
		},
		"another leader's term": {leading, "/actions/hand-over", func(s *stage) { s.summary.Leader.Epoch++ }},
		"the secret was rotated": {
			hooked, "/actions/rotate-secret?webhook=wh_1", func(s *stage) { s.hooks.endpoints[0].UpdatedAt = now },
		},
		"the delivery arrived": {
			hooked, "/actions/retry?delivery=msg_4",
			func(s *stage) { s.hooks.deliveries[3].Dead = "" },
		},
		"the webhook was touched": {
			hooked, "/actions/enable?webhook=wh_3", func(s *stage) { s.hooks.endpoints[2].DisabledAt = now },
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := test.stage()
			h := site1(t, s)
			action, form := asked(t, get(t, h, test.path).Body.String())
			test.change(s)
			w := post(t, h, action, form)
			assert.Equal(t, http.StatusConflict, w.Code)
			assert.Contains(t, w.Body.String(), "Something has changed meanwhile")
			assert.Empty(t, s.deeds.all())
			// The page that says so asks anew.
			action, form = asked(t, w.Body.String())
			assert.Less(t, post(t, h, action, form).Code, 400)
			assert.NotEmpty(t, s.deeds.all())
		})
	}
}

func TestInWords_WhatFailsIsToldInPlainWords(t *testing.T) {
	for name, test := range map[string]struct {
		err    error
		status int
		text   string
	}{
		"store away": {model.ErrUnavailable, 503, "The store is unavailable"},
		"too late":   {model.ErrPeerTerminated, 409, "Its drain has ended"},
		"gone":       {model.ErrNotFound, 404, "It no longer exists"},
		"a secret":   {assert.AnError, 500, "The service failed. Its log has the cause."},
	} {
		t.Run(name, func(t *testing.T) {
			s := rollout()
			s.deeds.fail("cancel", test.err)
			w := do(t, site1(t, s), "/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-9bbrt")
			assert.Equal(t, test.status, w.Code)
			assert.Contains(t, w.Body.String(), test.text)
			assert.NotContains(t, w.Body.String(), assert.AnError.Error())
			assert.Contains(t, w.Body.String(), `class="asked"`, "it can be tried again from there")
		})
	}
	t.Run("a silence of nothing", func(t *testing.T) {
		s := silencing()
		w := do(t, site1(t, s), "/actions/silence", "reason", "disks")
		assert.Equal(t, http.StatusUnprocessableEntity, w.Code)
		assert.Contains(t, w.Body.String(), "Group or workers or subscriptions must be set.")
		assert.Contains(t, w.Body.String(), `value="disks"`, "what was typed stays")
		assert.Empty(t, s.deeds.all())
	})
	t.Run("some of many", func(t *testing.T) {
		s := crowded()
		s.deeds.fail("forget orders-worker-03", model.ErrUnavailable)
		s.deeds.fail("forget orders-worker-04", model.ErrNotFound)
		h := site1(t, s)
		said := resultOf(t, h, do(t, h, "/actions/forget?all=1", "typed", "24"))
		assert.Contains(t, said, "22 workers forgotten 1 needed no change. 1 failed, the first orders-worker-03: The store")
	})
	t.Run("all of many", func(t *testing.T) {
		s := crowded()
		s.deeds.fail("forget", model.ErrUnavailable)
		w := do(t, site1(t, s), "/actions/forget?all=1", "typed", "24")
		assert.Equal(t, http.StatusServiceUnavailable, w.Code)
		assert.Equal(t, "5", w.Header().Get("Retry-After"))
	})
	t.Run("a worker that must be chosen", func(t *testing.T) {
		s := draining()
		w := do(t, site1(t, s), "/actions/assign?orphan=w2")
		assert.Equal(t, http.StatusUnprocessableEntity, w.Code)
		assert.Contains(t, w.Body.String(), "Worker must be chosen.")
		w = do(t, site1(t, s), "/actions/assign?orphan=w2", "target", "orders-worker-7d9f4-2xkqp")
		assert.Contains(t, w.Body.String(), "is terminated meanwhile; choose another one")
		assert.Empty(t, s.deeds.all())
	})
}

func TestAskRotate_ANewSecretIsShownOnce(t *testing.T) {
	s := hooked()
	h := site1(t, s)
	w := do(t, h, "/actions/rotate-secret?webhook=wh_1&back=%2Fwebhooks%2Fwh_1", "overlap", "1h")
	assert.Equal(t, http.StatusOK, w.Code)
	assert.Equal(t, "no-store", w.Header().Get("Cache-Control"))
	assert.Empty(t, w.Header().Get("ETag"))
	assert.Empty(t, w.Result().Cookies())
	assert.Contains(t, w.Body.String(), "whsec_c2hvd24gb25jZSBhbmQgbmV2ZXIgYWdhaW4h")
	assert.Equal(t, []string{"rotate wh_1 1h0m0s"}, s.deeds.all())
	goldenOf(t, "act-rotated", w.Body.Bytes())
	assert.NotContains(t, get(t, h, "/webhooks/wh_1").Body.String(), "whsec_")
	w = do(t, h, "/actions/rotate-secret?webhook=wh_1", "overlap", "soon")
	assert.Equal(t, http.StatusUnprocessableEntity, w.Code)
}

func goldenOf(t *testing.T, name string, body []byte) {
	t.Helper()
	file := filepath.Join("testdata", "golden", name+".html")
	if *update {
		require.NoError(t, os.WriteFile(file, readable(body), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, string(want), string(readable(body)))
}

func TestAct_AnswersNameWhatWentWrong(t *testing.T) {
	s := rollout()
	h := site1(t, s)
	action, form := asked(t, get(t, h, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww").Body.String(),
		"reason", `"><i>why`)
	form.Set("seen", "something else")
	assert.Contains(t, post(t, h, action, form).Body.String(),
		"Something has changed meanwhile")
	s.deeds.fail("drain", model.ErrUnavailable)
	assert.Contains(t, do(t, h, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww").Body.String(),
		"This was not done")
	assert.Contains(t, do(t, site1(t, crowded()), "/actions/dismiss?all=1", "typed", "7").Body.String(),
		"The count does not match")
	c := crowded()
	c.deeds.fail("dismiss orp_05 ", model.ErrUnavailable)
	h = site1(t, c)
	w := do(t, h, "/actions/dismiss?all=1&back=%2Forphans", "typed", "24")
	assert.Contains(t, get(t, h, "/orphans", "Cookie",
		strings.Split(w.Header().Get("Set-Cookie"), ";")[0]).Body.String(),
		"23 orphans dismissed")
}

func TestResult_AResultIsToldOnceAndByAPageOnly(t *testing.T) {
	h := site1(t, rollout())
	w := do(t, h, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&back=%2Fpeers")
	set := w.Header().Get("Set-Cookie")
	assert.Contains(t, set, "HttpOnly")
	assert.Contains(t, set, "SameSite=Strict")
	cookie, _, _ := strings.Cut(set, ";")
	part := get(t, h, "/peers", "Cookie", cookie, "X-Live", "1")
	assert.NotContains(t, part.Body.String(), `id="result"`)
	assert.Empty(t, part.Header().Get("Set-Cookie"), "an update leaves it to the page")
	page := get(t, h, "/peers", "Cookie", cookie)
	assert.Contains(t, page.Body.String(), `id="result"`)
	assert.Contains(t, page.Body.String(), `http-equiv="refresh" content="60"`, "time to read it")
	assert.Contains(t, page.Header().Get("Set-Cookie"), "Max-Age=0")
	for _, forged := range []string{"x", "e30", "eyJ0aXRsZSI6IjxpPng8L2k-IiwidG9uZSI6IlwiPjxpPiJ9"} {
		page := get(t, h, "/peers", "Cookie", resultCookie+"="+forged).Body.String()
		assert.NotContains(t, page, "<i>x")
	}
}

func TestAct_AReadOnlyDashboardHasNoActions(t *testing.T) {
	s := hooked()
	s.readOnly = true
	h := site1(t, s)
	for _, path := range []string{
		"/", "/peers", "/peers/orders-worker-85c6d-kf8ww?group=orders", "/orphans", "/drains", "/webhooks/wh_1",
		"/webhooks/deliveries/msg_4", "/system",
	} {
		page := get(t, h, path).Body.String()
		assert.NotContains(t, page, "/actions/", path)
		assert.NotContains(t, page, `type="checkbox"`, path)
	}
	open := site1(t, hooked())
	for _, path := range []string{
		"/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww", "/actions/dismiss?all=1",
		"/actions/test?webhook=wh_1", "/actions/hand-over",
	} {
		action, form := asked(t, get(t, open, path).Body.String())
		assert.Equal(t, http.StatusForbidden, get(t, h, path).Code, path)
		w := post(t, h, action, form)
		assert.Equal(t, http.StatusForbidden, w.Code, path)
		assert.Contains(t, w.Body.String(), "--read-only")
	}
	assert.Empty(t, s.deeds.all())
	assert.Contains(t, get(t, open, "/peers").Body.String(), "/actions/")
}
