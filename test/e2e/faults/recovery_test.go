//go:build clients

package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// awaitRecovery waits until all work runs once, and the API says so.
func (w *world) awaitRecovery(after string, limit time.Duration) {
	var unrest []finding
	within(limit, func() bool {
		unrest = w.unrest()
		return len(unrest) == 0
	})
	for _, f := range unrest {
		w.report(found(f.check, "%s after %s: %s", seconds(limit), after, f.text))
	}
}

// unrest compares what really runs with what should run, and with what the API says.
func (w *world) unrest() (all []finding) {
	for _, group := range allGroups {
		claimed, err := w.ownersByAPI(group)
		if err != nil {
			return []finding{found("recovery", "%v", err)}
		}
		for _, each := range worksOf(group) {
			api := claimed[each.name]
			switch running := w.running(each); {
			case len(running) != 1:
				all = append(all, found("recovery", "%s runs %d times; the API has %s", each, len(running), api))
			case api != describe(running[0].owner.id, running[0].token):
				all = append(all, found("api", "%s runs, but the API has %s", running[0], api))
			}
		}
	}
	for _, group := range placedGroups {
		all = append(all, w.comparePeers(group)...)
		all = append(all, w.compareRoutes(group)...)
	}
	return slices.Concat(all, w.comparePeers(stepping), w.compareSteps())
}

// compareSteps demands that the owner of each name has made its newest step.
func (w *world) compareSteps() (all []finding) {
	claimed, err := w.ownersByAPI(stepping)
	if err != nil {
		return []finding{found("recovery", "%v", err)}
	}
	newest := map[string]string{}
	w.edit(func(h *history) {
		for _, s := range h.steps {
			if w.now()-s.at < savedWithin {
				newest[s.name] = describe(s.owner.id, s.token)
			}
		}
	})
	for _, each := range worksOf(stepping) {
		if api := claimed[each.name]; api != newest[each.name] {
			all = append(all, found("recovery", "%s has no recent step of %s", each, api))
		}
	}
	return all
}

// compareRoutes demands that a router finds each subscription where it runs.
func (w *world) compareRoutes(group string) (all []finding) {
	var routes struct {
		Owners []struct {
			ID            string `json:"instance_id"`
			Subscriptions []string
		}
	}
	if err := w.call("GET", "/v1/workloads/"+group+"/owners", nil, &routes); err != nil {
		return []finding{found("recovery", "%v", err)}
	}
	routed := map[string]string{}
	for _, owner := range routes.Owners {
		for _, name := range owner.Subscriptions {
			routed[name] = owner.ID
		}
	}
	for _, each := range worksOf(group) {
		if running := w.running(each); len(running) == 1 && routed[each.name] != running[0].owner.id {
			all = append(all, found("api", "%s runs, but a router finds %q", running[0], routed[each.name]))
		}
	}
	return all
}

func (w *world) running(each work) (runs []*run) {
	w.edit(func(h *history) {
		runs = slices.DeleteFunc(h.runsOf(each), func(r *run) bool { return r.to != never })
	})
	return runs
}

func describe(owner string, token int64) string {
	return fmt.Sprintf("%q with the token %d", owner, token)
}

// ownersByAPI describes the owner of each name of a group.
func (w *world) ownersByAPI(group string) (map[string]string, error) {
	if group == election {
		var e struct {
			Leader string `json:"current_leader"`
			Epoch  int64  `json:"epoch"`
		}
		err := w.call("GET", "/v1/elections/chief?group="+group, nil, &e)
		id, _, _ := strings.Cut(e.Leader, "/")
		return map[string]string{"chief": describe(id, e.Epoch)}, err
	}
	var list struct {
		Items []struct {
			Subscription, Owner, Condition, Reason string
			Token                                  int64    `json:"fencing_token"`
			ServedBy                               []string `json:"served_by"`
		}
	}
	err := w.call("GET", "/v1/workloads/"+group+"/subscriptions", nil, &list)
	owners := map[string]string{}
	for _, x := range list.Items {
		owners[x.Subscription] = describe(x.Owner, x.Token)
		// After two crashes in a row, a subscription counts as failing until its run has proved healthy.
		served := x.Condition == "served" || x.Reason == "failing"
		if !served || !slices.Equal(x.ServedBy, []string{x.Owner}) {
			owners[x.Subscription] += fmt.Sprintf(", %s (%s), served by %v", x.Condition, x.Reason, x.ServedBy)
		}
	}
	return owners, err
}

// comparePeers demands that the healthy peers of a group are its living processes.
func (w *world) comparePeers(group string) []finding {
	var list struct {
		Items []struct {
			ID string `json:"instance_id"`
		}
	}
	if err := w.call("GET", "/v1/peers?status=healthy&group="+group, nil, &list); err != nil {
		return []finding{found("recovery", "%v", err)}
	}
	var healthy, alive []string
	for _, peer := range list.Items {
		healthy = append(healthy, peer.ID)
	}
	for _, s := range w.slots[group] {
		alive = append(alive, s.id)
	}
	slices.Sort(healthy)
	slices.Sort(alive)
	if !slices.Equal(healthy, alive) {
		return []finding{found("api", "%v are alive, but the API has %v as healthy", alive, healthy)}
	}
	return nil
}

// forgetCrashes resumes all subscriptions. Otherwise the service would rightly suspect them of causing the test's
// kills, and each fault's gap would depend on the faults before it.
func (w *world) forgetCrashes() {
	for _, group := range append(placedGroups, stepping) {
		for _, each := range worksOf(group) {
			w.must("POST", each.path()+"/resume", nil, nil)
		}
	}
}

func (w work) path() string { return "/v1/workloads/" + w.group + "/subscriptions/" + w.name }
