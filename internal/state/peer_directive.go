package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Directive is an operator's request to a peer, such as to drain. The peer receives it in its heartbeat replies.
type Directive struct {
	Group       string              `json:"group"`
	ID          string              `json:"id"`
	Type        model.DirectiveType `json:"type"`
	RequestedAt time.Time           `json:"requested_at"`
	ExpiresAt   time.Time           `json:"expires_at"`
	Reason      string              `json:"reason,omitempty"`
	// Incarnation is the process to which the request applies. If the peer restarts, the directive ends.
	Incarnation string `json:"incarnation,omitempty"`
}

// Name returns the key of the record in its table.
func (r *Directive) Name() string { return Name(r.Group, r.ID, string(r.Type)) }

// Directives is the table of open directives, keyed by group, instance id and type.
type Directives struct {
	Table[*Directive]

	byDeadline table.Index
}

func newDirectives() Directives {
	t := Directives{Table: newTable[Directive]("directive", timesMove)}
	t.byDeadline = addIndex(&t.Table, func(r *Directive, keys *table.Keys) { keys.Add(timeKey(r.ExpiresAt)) })
	return t
}

// Expired yields the directives whose deadline has passed.
func (t *Directives) Expired(now time.Time) iter.Seq[*Directive] {
	return due(&t.Table, t.byDeadline, now)
}

// PutDirective writes a directive's record.
func (d *Draft) PutDirective(r *Directive) {
	put(d, &d.Directives.Table, r.Name(), r)
	d.changedReplies = append(d.changedReplies, Name(r.Group, r.ID))
}

// EndDirective deletes the record of an ended directive.
func (d *Draft) EndDirective(name string) {
	put(d, &d.Directives.Table, name, nil)
	d.changedReplies = append(d.changedReplies, PeerName(PeerKeyOf(name)))
}
