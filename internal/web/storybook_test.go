package web

import (
	"context"
	"flag"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

var (
	update    = flag.Bool("update", false, "write the goldens anew")
	storybook = flag.String("storybook", "",
		"serve the stories on this address instead of testing, like 127.0.0.1:8099")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *storybook != "" {
		panic(serveStories(*storybook))
	}
	goleak.VerifyTestMain(m)
}

// story is one state of a page.
type story struct {
	name, path string
	stage      func() *stage
}

var stories = []story{
	{"empty", "/", func() *stage { return newStage().settle() }},
	{"rollout", "/", rollout},
	{"troubled", "/", troubled},
	{"leaderless", "/", leaderless},
	{"follower", "/", replicated},
	{"busless", "/", busless},
	{"hostile", "/", hostile},
	{"filtered", "/?status=draining&group=orders", rollout},
	{"nothing-matches", "/?q=nobody", rollout},
	{"unknown-group", "/?group=elsewhere", rollout},
	{"many-groups", "/peers?group=group-7&q=nobody", manyGroups},
	{"paused-local", "/?refresh=off&time=local", rollout},
	{"resolved-too", "/?orphans=all", rollout},
	{"page-1", "/", func() *stage { s := rollout(); s.pageSize = 5; return s }},
	{"page-2", "/?cursor=page2", func() *stage { s := rollout(); s.pageSize = 5; return s }},
	{"peer-draining", "/peers/orders-worker-7d9f4-9bbrt?group=orders", rollout},
	{"peer-overdue", "/peers/orders-worker-7d9f4-2xkqp?group=orders", rollout},
	{"peer-unknown", "/peers/shipping-poller-e?group=shipping", rollout},
	{"peer-hostile", "/peers/%3Cscript%3Ealert(1)%3C%2Fscript%3E?group=%3Cb%3Eg%3C%2Fb%3E", hostile},
	{"peer-missing", "/peers/nobody", rollout},
	{"peers", "/peers", rollout},
	{"peers-none", "/peers", func() *stage { return newStage().settle() }},
	{"peers-by-version", "/peers?by=version", rollout},
	{"peers-by-version-filtered", "/peers?by=version&label=version%3D2.14.1&group=orders", rollout},
	{"peers-by-zone-none", "/peers?by=zone&group=elsewhere", rollout},
	{"peers-by-load", "/peers?sort=load&status=healthy", rollout},
	{"peers-unmatched", "/peers?q=nobody", rollout},
	{"peers-page-2", "/peers?cursor=page2&sort=name", func() *stage { s := rollout(); s.pageSize = 5; return s }},
	{"peers-troubled", "/peers", troubled},
	{"peers-hostile", "/peers?by=version&label=%3Ci%3E%3D%22%3E%3Cb%3E", hostile},
	{"orphans", "/orphans", draining},
	{"orphans-all", "/orphans?state=all", draining},
	{"orphans-none", "/orphans", func() *stage { return newStage().settle() }},
	{"orphans-unmatched", "/orphans?claim=yes&cause=stale&group=billing&q=x", rollout},
	{"orphans-of-peer", "/orphans?instance=orders-worker-7d9f4-9bbrt&group=orders&state=resolved", draining},
	{"orphans-page-2", "/orphans?cursor=page2", func() *stage { s := draining(); s.pageSize = 3; return s }},
	{"orphans-troubled", "/orphans", troubled},
	{"orphans-hostile", "/orphans?state=all", hostile},
	{"events", "/events", rollout},
	{"events-none", "/events", newStage},
	{"events-unmatched", "/events?type=webhook.disabled", rollout},
	{"events-of-peer", "/events?instance=orders-worker-7d9f4-9bbrt&group=orders", rollout},
	{"events-family", "/events?type=orphan.*&q=WORKER", rollout},
	{"events-page-2", "/events?cursor=page2", func() *stage { s := rollout(); s.pageSize = 4; return s }},
	{"events-hostile", "/events?instance=%22%3E%3Cb%3E", hostile},
	{"drains", "/drains", draining},
	{"drains-none", "/drains", func() *stage { return newStage().settle() }},
	{"drains-filtered", "/drains?group=billing&q=nobody", draining},
	{"drains-page-2", "/drains?cursor=page2", func() *stage { s := draining(); s.pageSize = 1; return s }},
	{"drains-leaderless", "/drains", func() *stage { s := leaderless(); s.orphans = nil; return s }},
	{"drains-hostile", "/drains", hostile},
	{"subscriptions", "/subscriptions", troubled},
	{"subscriptions-none", "/subscriptions", func() *stage { return newStage().settle() }},
	{"subscriptions-search", "/subscriptions?q=orders", troubled},
	{"subscriptions-group", "/subscriptions?group=shipping", rollout},
	{"subscriptions-unmatched", "/subscriptions?q=nothing", rollout},
	{"subscriptions-page-2", "/subscriptions?cursor=page2", func() *stage { s := rollout(); s.pageSize = 4; return s }},
	{"subscriptions-hostile", "/subscriptions", hostile},
	{"assignments", "/assignments", takeovers},
	{"assignments-all", "/assignments?show=all", takeovers},
	{"assignments-none", "/assignments", rollout},
	{"assignments-none-all", "/assignments?show=all&group=orders", rollout},
	{
		"assignments-page-2", "/assignments?claims=page2&show=all",
		func() *stage { s := takeovers(); s.pageSize = 3; return s },
	},
	{"assignments-hostile", "/assignments?show=all", hostile},
	{"peers-hung", "/peers", hung},
	{"peers-stuck", "/peers?flag=stuck", hung},
	{"peers-flapping", "/peers?flag=flapping", hung},
	{"peer-stuck", "/peers/orders-worker-85c6d-kf8ww?group=orders", hung},
	{"peer-flapping", "/peers/billing-consumer-1?group=billing", hung},
	{"bad-flag", "/peers?flag=asleep", hung},
	{"plans", "/assignments?group=orders", planned},
	{"plan", "/plans/pln_new", planned},
	{"plan-applied", "/plans/pln_done", planned},
	{"plan-expired", "/plans/pln_old", planned},
	{"plan-empty", "/plans/pln_empty", planned},
	{"plan-hostile", "/plans/pln_%3Cb%3E", planned},
	{"plan-missing", "/plans/pln_0", planned},
	{"plan-read-only", "/plans/pln_new", func() *stage { s := planned(); s.readOnly = true; return s }},
	{"act-plan", "/actions/plan?group=orders&back=%2Fassignments", planned},
	{"act-apply-plan", "/actions/apply-plan?plan=pln_new&back=%2Fplans%2Fpln_new", planned},
	{"act-apply-plan-applied", "/actions/apply-plan?plan=pln_done", planned},
	{"act-apply-plan-expired", "/actions/apply-plan?plan=pln_old", planned},
	{"act-apply-plan-empty", "/actions/apply-plan?plan=pln_empty", planned},
	{"act-apply-plan-missing", "/actions/apply-plan?plan=pln_0", planned},
	{"act-apply-plan-hostile", "/actions/apply-plan?plan=pln_%3Cb%3E", planned},
	{"elections", "/elections", elected},
	{"elections-all", "/elections?show=all", elected},
	{"elections-none", "/elections", rollout},
	{"elections-none-all", "/elections?show=all", rollout},
	{
		"elections-page-2", "/elections?show=all&cursor=page2",
		func() *stage { s := elected(); s.pageSize = 2; return s },
	},
	{"elections-hostile", "/elections?show=all", hostile},
	{"webhooks", "/webhooks", hooked},
	{"webhooks-silenced", "/webhooks", silencing},
	{"overview-silenced", "/", silencing},
	{"silence-ask", "/actions/silence?back=%2Fwebhooks", silencing},
	{"silence-end", "/actions/end-silence?back=%2Fwebhooks&silence=sil_1", silencing},
	{"silence-over", "/actions/end-silence?back=%2Fwebhooks&silence=sil_3", silencing},
	{"webhooks-none", "/webhooks", rollout},
	{"webhooks-away", "/webhooks", func() *stage { s := leaderless(); s.hooks.away = true; return s }},
	{"webhooks-hostile", "/webhooks", hostileHooks},
	{"webhook", "/webhooks/wh_1", hooked},
	{"webhook-dead", "/webhooks/wh_1?state=dead", hooked},
	{"webhook-disabled", "/webhooks/wh_3", hooked},
	{"webhook-unused", "/webhooks/wh_2", hooked},
	{"webhook-page-2", "/webhooks/wh_1?cursor=page2", func() *stage { s := hooked(); s.pageSize = 3; return s }},
	{"webhook-missing", "/webhooks/wh_0", hooked},
	{"webhook-hostile", "/webhooks/%22%3E%3Cscript%3E", hostileHooks},
	{"delivery-pending", "/webhooks/deliveries/msg_2", hooked},
	{"delivery-delivered", "/webhooks/deliveries/msg_3", hooked},
	{"delivery-dead", "/webhooks/deliveries/msg_4", hooked},
	{"delivery-held", "/webhooks/deliveries/msg_6", hooked},
	{"delivery-missing", "/webhooks/deliveries/msg_0", hooked},
	{"delivery-hostile", "/webhooks/deliveries/%22%3E%3Ci%3E", hostileHooks},
	{"system", "/system", replicated},
	{"system-alone", "/system", newStage},
	{"system-troubled", "/system", troubled},
	{"system-leaderless", "/system", leaderless},
	{"system-hostile", "/system", hostileSystem},
	{"peer-requested", "/peers/orders-worker-85c6d-4mmzz?group=orders", requested},
	{"peers-read-only", "/peers", readOnly},
	{"peer-read-only", "/peers/orders-worker-85c6d-4mmzz?group=orders", readOnly},
	{
		"act-drain",
		"/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&back=%2Fpeers%2Forders-worker-85c6d-kf8ww%3Fgroup%3Dorders",
		rollout,
	},
	{"act-drain-stale", "/actions/drain?peer=billing%2Fbilling-consumer-1", rollout},
	{"act-drain-asked", "/actions/drain?peer=orders%2Forders-worker-85c6d-4mmzz", requested},
	{"act-drain-leaving", "/actions/drain?peer=orders%2Forders-worker-7d9f4-9bbrt", rollout},
	{"act-drain-terminated", "/actions/drain?peer=orders%2Forders-worker-7d9f4-2xkqp", rollout},
	{
		"act-drain-some",
		"/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&peer=billing%2Fbilling-consumer-2&peer=billing%2Fgone",
		rollout,
	},
	{"act-drain-all", "/actions/drain?all=1&group=orders&back=%2Fpeers%3Fgroup%3Dorders", crowded},
	{"act-drain-none", "/actions/drain", rollout},
	{"act-drain-missing", "/actions/drain?peer=orders%2Fnobody", rollout},
	{
		"act-drain-hostile",
		"/actions/drain?peer=%253Cb%253Eg%253C%252Fb%253E%2F%2522%253E%253Cimg%2520src%253Dx%2520onerror%253Dalert%25282%2529%253E&back=javascript:alert(1)",
		hostile,
	},
	{"act-withdraw", "/actions/withdraw?peer=orders%2Forders-worker-85c6d-4mmzz", requested},
	{"act-withdraw-nothing", "/actions/withdraw?peer=orders%2Forders-worker-85c6d-4mmzz", rollout},
	{"act-cancel-drain", "/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-9bbrt", rollout},
	{"act-cancel-drain-over", "/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-2xkqp", rollout},
	{
		"act-cancel-drain-hostile",
		"/actions/cancel-drain?peer=%253Cb%253Eg%253C%252Fb%253E%2F%253Cscript%253Ealert(1)%253C%252Fscript%253E",
		hostile,
	},
	{"act-forget", "/actions/forget?peer=shipping%2Fshipping-poller-d", rollout},
	{"act-forget-alive", "/actions/forget?peer=orders%2Forders-worker-85c6d-kf8ww", rollout},
	{"act-forget-all", "/actions/forget?all=1", crowded},
	{
		"act-forget-hostile", "/actions/forget?all=1&q=%3Ci%3E",
		func() *stage { s := hostile(); s.peers[3].InstanceID = "<i>" + s.peers[3].InstanceID; return s },
	},
	{"act-dismiss", "/actions/dismiss?orphan=o3", rollout},
	{"act-dismiss-some", "/actions/dismiss?orphan=o1&orphan=o5&orphan=o6", rollout},
	{"act-dismiss-all", "/actions/dismiss?all=1", crowded},
	{"act-dismiss-resolved", "/actions/dismiss?orphan=o6", rollout},
	{"act-dismiss-missing", "/actions/dismiss?orphan=o0", rollout},
	{"act-dismiss-hostile", "/actions/dismiss?orphan=%22%3E%3Cscript%3E", hostile},
	{"act-assign", "/actions/assign?orphan=w2", draining},
	{"act-assign-claimed", "/actions/assign?orphan=o4", rollout},
	{
		"act-assign-nobody", "/actions/assign?orphan=orp_03",
		func() *stage { s := crowded(); s.peers = s.peers[:24]; return s },
	},
	{"act-assign-hostile", "/actions/assign?orphan=%22%3E%3Cscript%3E", hostile},
	{"act-hand-over", "/actions/hand-over", leading},
	{"act-hand-over-alone", "/actions/hand-over", rollout},
	{"act-hand-over-follower", "/actions/hand-over", replicated},
	{"act-hand-over-leaderless", "/actions/hand-over", leaderless},
	{"act-hand-over-hostile", "/actions/hand-over", hostileSystem},
	{"act-test", "/actions/test?webhook=wh_1", hooked},
	{"act-rotate-secret", "/actions/rotate-secret?webhook=wh_1", hooked},
	{"act-enable", "/actions/enable?webhook=wh_3", hooked},
	{"act-disable", "/actions/disable?webhook=wh_1", hooked},
	{"act-disable-disabled", "/actions/disable?webhook=wh_3", hooked},
	{"act-webhook-missing", "/actions/test?webhook=wh_0", hooked},
	{"act-webhook-hostile", "/actions/rotate-secret?webhook=%22%3E%3Cscript%3E", hostileHooks},
	{"act-retry", "/actions/retry?delivery=msg_4", hooked},
	{"act-retry-disabled", "/actions/retry?delivery=msg_6", hooked},
	{"act-retry-missing", "/actions/retry?delivery=msg_0", hooked},
	{"act-retry-hostile", "/actions/retry?delivery=%22%3E%3Ci%3E", hostileHooks},
	{"act-read-only", "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww", readOnly},
	{"act-unknown", "/actions/dance", rollout},
	{"bad-status", "/?status=asleep", rollout},
	{"no-such-page", "/nowhere", rollout},
}

func site1(t *testing.T, s *stage) http.Handler {
	t.Helper()
	h, err := New(Options{
		Service: s, Webhooks: s.hooks, Now: func() time.Time { return now }, Version: "1.2.3", Identity: "coordsvc-0",
		Revision: "4f2a91c", GoVersion: "go1.26", Settings: s.settings,
		ReadOnly: func(context.Context) bool { return s.readOnly },
	})
	require.NoError(t, err)
	return h
}

func get(t *testing.T, h http.Handler, path string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
	r.Host = "127.0.0.1:8080"
	r.Header.Set("Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestEveryPageStateIsAsItsGolden(t *testing.T) {
	for _, st := range stories {
		t.Run(st.name, func(t *testing.T) {
			body := readable(get(t, site1(t, st.stage()), st.path).Body.Bytes())
			file := filepath.Join("testdata", "golden", st.name+".html")
			if *update {
				require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
				require.NoError(t, os.WriteFile(file, body, 0o644))
			}
			want, err := os.ReadFile(file)
			require.NoError(t, err, "run with -update to write it")
			assert.Equal(t, string(want), string(body))
		})
	}
}

// serveStories shows every state in a browser, with the real files: /<story>/ is its base path.
func serveStories(addr string) error {
	mux := http.NewServeMux()
	var index strings.Builder
	index.WriteString("<!DOCTYPE html><title>stories</title>")
	for _, st := range stories {
		s := st.stage()
		h, err := New(Options{
			Service: s, Webhooks: s.hooks, Now: func() time.Time { return now }, Version: "1.2.3",
			Identity: "coordsvc-0", Revision: "4f2a91c", GoVersion: "go1.26", Settings: s.settings,
			ReadOnly: func(context.Context) bool { return s.readOnly }, BasePath: "/" + st.name,
		})
		if err != nil {
			return err
		}
		mux.Handle("/"+st.name+"/", h)
		index.WriteString("<p><a href='/" + st.name + st.path + "'>" + st.name + "</a>")
	}
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = w.Write([]byte(index.String()))
	})
	srv := &http.Server{Addr: addr, Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	return srv.ListenAndServe()
}
