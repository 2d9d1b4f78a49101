package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// saved is a checkpoint's value: the token and the sequence of its save.
type saved [2]int64

func (a saved) before(b saved) bool {
	return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) < 0
}

// saveLog has, by subscription, what the service has confirmed, and what it has handed to each token.
type saveLog struct {
	sequence  int64
	confirmed map[string][]saved
	granted   map[string]map[int64]saved
	// ran has all that each process has ever run. It keeps saving those too, as a frozen handler might.
	ran map[*process]map[string]uint64
	// unreported are the tokens of a subscription since it was last served.
	unreported map[string][]uint64
	// confirmedAtEnd is how many saves were confirmed when such a grant ended without a successor.
	confirmedAtEnd map[model.Grant]int
}

// notePlacement finds the grants that end before a worker has reported them. After those, the service accepts the saves
// of a cut-off owner again.
func (l *saveLog) notePlacement(old, x *state.Placement) {
	sub := x.Subscription
	switch {
	case x.Phase == model.PhaseServing:
		delete(l.unreported, sub)
	case !x.Owned():
		for _, token := range l.unreported[sub] {
			l.confirmedAtEnd[model.Grant{Subscription: sub, Token: token}] = len(l.confirmed[sub])
		}
		delete(l.unreported, sub)
	case old == nil || old.Token != x.Token:
		l.unreported[sub] = append(l.unreported[sub], x.Token)
	}
}

// owedTo returns the confirmed saves that a grant must not fall behind.
func (l *saveLog) owedTo(sub string, token int64) []saved {
	all := l.confirmed[sub]
	n, unreported := l.confirmedAtEnd[model.Grant{Subscription: sub, Token: uint64(token)}]
	if unreported && !slices.ContainsFunc(all, func(s saved) bool { return s[0] == token }) {
		return all[:n]
	}
	return all
}

func (l *saveLog) send(p *process, hb *model.Heartbeat) {
	if l == nil {
		return
	}
	if l.ran[p] == nil {
		l.ran[p] = map[string]uint64{}
	}
	for sub, h := range p.running {
		l.ran[p][sub] = h.token
	}
	for _, sub := range slices.Sorted(maps.Keys(l.ran[p])) {
		l.sequence++
		id := model.SaveID{Subscription: sub, Token: int64(l.ran[p][sub]), Sequence: l.sequence}
		hb.Saves = append(hb.Saves, model.Save{SaveID: id, JSON: new(fmt.Sprintf("[%d,%d]", id.Token, id.Sequence))})
	}
}

// checkSaves: a grant always has the same value of earlier owners, and no save of theirs is confirmed that is newer.
func (f *fleet) checkSaves(answer letter) {
	l := f.saves
	if l == nil {
		return
	}
	for _, r := range answer.receipts {
		if r.Refused == "" {
			l.confirmed[r.Subscription] = append(l.confirmed[r.Subscription], saved{r.Token, r.Sequence})
		}
	}
	for _, g := range cmp.Or(answer.list, &model.ServeList{}).Grants {
		var value saved
		if g.Checkpoint == nil {
			continue
		}
		require.NoError(f.t, json.Unmarshal([]byte(cmp.Or(g.Checkpoint.Value, "[0,0]")), &value))
		if value[0] >= int64(g.Token) { // its own
			continue
		}
		f.once("the checkpoint of "+g.Subscription, g.Token, fmt.Sprint(value))
		if l.granted[g.Subscription] == nil {
			l.granted[g.Subscription] = map[int64]saved{}
		}
		l.granted[g.Subscription][int64(g.Token)] = value
	}
}

func (f *fleet) checkNoSaveWasLost() (handedOn int) {
	for sub, grants := range f.saves.granted {
		for token, got := range grants {
			if got != (saved{}) {
				handedOn++
			}
			for _, flushed := range f.saves.owedTo(sub, token) {
				if flushed[0] < token && got.before(flushed) && uint64(flushed[0]) > f.restoredAt {
					f.failf("the token %d of %s got the checkpoint %v, although %v was confirmed", token, sub, got, flushed)
				}
			}
		}
	}
	return handedOn
}
