package app

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// health returns the health of all dependencies except the store.
func (p *parts) health() []model.PartHealth {
	bus := p.bus.Health()
	elector := p.elector.Health()
	if p.clustered() && !p.replica.Leads() {
		// Only the leader connects to the bus.
		bus.Ready = true
		bus.Reason = ""
	}
	if problem := p.elector.Address().ForeignInstallation(p.options.Installation); problem != "" {
		elector.Ready = false
		elector.Reason = problem
	}
	if p.replica.HasDuplicate() {
		elector.Ready = false
		elector.Reason = fmt.Sprintf(
			"another process runs under the identity %q: give each installation its own --cluster, and each replica its own --identity",
			p.options.Identity)
	}
	return append([]model.PartHealth{bus, elector}, p.files()...)
}

// files returns the health of the files that are reread while the service runs, such as the token file.
func (p *parts) files() (all []model.PartHealth) {
	add := func(name, problem string, since time.Time) {
		if replaced, at := p.mounts.problem(name); replaced != "" {
			problem, since = replaced, at
		}
		all = append(all, model.PartHealth{
			Name: name, Kind: "file", Ready: problem == "", Reason: problem, Since: since,
		})
	}
	if p.tokens != nil {
		add(partTokens, p.tokens.Problem(), p.tokens.Since())
	}
	if p.certificate != nil {
		problem, since := p.certificate.Problem()
		add(partCertificate, problem, since)
	}
	if p.options.SecretKeyFile != "" {
		problem, since := p.keyFile.Problem()
		add(partKeys, problem, since)
	}
	return all
}
