package app

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/standby"
)

// health is that of the parts besides the store.
func (p *parts) health() []model.PartHealth {
	bus, elector := p.bus.Health(), p.elector.Health()
	if p.clustered() && p.leads() == nil {
		bus.Ready, bus.Reason = true, "" // only the leader is on it
	}
	if p.registry.HasTwin() {
		elector.Ready = false
		elector.Reason = fmt.Sprintf("another process runs under the identity %q: give each a --identity of its own",
			p.options.Identity)
	}
	return append([]model.PartHealth{bus, elector}, p.files()...)
}

// files is the health of those that may change while the service runs.
func (p *parts) files() (all []model.PartHealth) {
	add := func(name, problem string, since time.Time) {
		all = append(all, model.PartHealth{
			Name: name, Kind: "file", Ready: problem == "", Reason: problem, Since: since,
		})
	}
	if p.tokens != nil {
		add("tokens", p.tokens.Problem(), p.tokens.Since())
	}
	if p.certificate != nil {
		problem, since := p.certificate.Problem()
		add("certificate", problem, since)
	}
	return all
}

func (p *parts) isStopping() bool {
	select {
	case <-p.stopping:
		return true
	default:
		return false
	}
}

// hasServed reports whether this replica has known a leader. If Consul fails later, it stays ready: without any ready
// replica callers would get no Retry-After, and operators no dashboard.
func (p *parts) hasServed() bool {
	if !p.serving.Load() && p.leader() != (standby.Leader{}) {
		p.serving.Store(true)
	}
	return p.serving.Load()
}

// ready says whether this replica should get traffic.
func (p *parts) ready() (bool, []string) {
	if p.isStopping() {
		return false, []string{"stopping"}
	}
	if p.coordinator.Loading() {
		return false, []string{"starting: what the store remembers is not loaded yet"}
	}
	if !p.hasServed() {
		return false, []string{"starting: no leader has answered yet"}
	}
	if since, tooLong := p.standby.Unreached(); tooLong {
		return false, []string{fmt.Sprintf("the leader has not been reached for %v", since.Round(time.Second))}
	}
	return true, nil
}
