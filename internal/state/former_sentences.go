package state

import "strings"

// Up to store format 7, a few facts were stored only as a sentence for people. These functions derive their fields when
// a record is loaded. The sentences here are those of the old records, so they must never change.

func (a *Episode) deriveExpired() {
	for i := range a.Orphans {
		o := &a.Orphans[i]
		o.Expired = o.Expired || o.Reason == "the workload's dismiss_after has passed"
	}
}

func (p *Preparation) deriveForCordon() {
	p.ForCordon = p.ForCordon || p.Cause == "its worker is cordoned"
}

func (r *Rollout) afterLoad() {
	if version, replaced := strings.CutPrefix(r.Left, "it was replaced by "); replaced {
		r.ReplacedBy = version
	}
}

func (w *Webhook) afterLoad() {
	switch {
	case w.Enabled: // an older release keeps the field when it enables the webhook
		w.DisabledBy = ""
	case w.DisabledReason == "disabled by request":
		w.DisabledBy = DisabledByRequest
	}
	if len(w.GroupPatterns) > 0 { // an older release keeps a pattern when it removes its example from Groups
		w.SetGroups(w.GroupList(), w.GroupPatterns)
	}
}
