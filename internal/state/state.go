package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/btree"
)

// State is all that lasts, as of one entry of the ledger. One that was published never changes.
type State struct {
	// Number is the newest entry's. Entries are numbered upwards for ever; fencing tokens, epochs and places in the
	// stream of events come from the numbers.
	Number      uint64
	Peers       Peers
	Past        PastEpisodes
	StaleGroups StaleGroups
	Handover
	Events Events
	Notifications
	Secrets Secrets
	Terms   TermLog
	Placing

	// orphans indexes those of Peers and Past, by whether Claims has an active claim on them. See orphanClass.
	orphans *btree.Set[string]
	// unserved has the names of the subscriptions that UnservedOrphans lists.
	unserved *btree.Set[string]
	// seats has the eligible workers by load; see seatKeys. groups is what Groups lists.
	seats, groups *btree.Set[string]
	codec         *codec
}

// Placing is what should run, and who runs it.
type Placing struct {
	Workloads  Workloads
	Offers     Offers
	Placements Placements
	Fleets     Fleets
	Stalls     Stalls
}

// Handover is who is to serve or lead what, and who is asked to leave.
type Handover struct {
	Claims      Claims
	Assignments Assignments
	Plans       Plans
	Conflicts   Conflicts
	Elections   Elections
	Directives  Directives
}

// Notifications are what webhooks are told. Dues say to which of them events go; Deliveries are those that
// were attempted.
type Notifications struct {
	Webhooks   Webhooks
	Dues       Dues
	Deliveries Deliveries
	Silences   Silences
	Withheld   WithheldEvents
}

// New returns an empty state.
func New() State {
	return State{
		Peers: newPeers(), Past: newPastEpisodes(), StaleGroups: newStaleGroups(), Events: newEvents(),
		Secrets: Secrets{newTable[Secret]("secret")}, orphans: new(btree.Set[string]), codec: newCodec(),
		unserved: new(btree.Set[string]), seats: new(btree.Set[string]), groups: new(btree.Set[string]),
		Terms: newTermLog(),
		Placing: Placing{
			Workloads: newWorkloads(), Offers: newOffers(), Placements: newPlacements(), Fleets: newFleets(),
			Stalls: newStalls(),
		},
		Handover: Handover{
			Claims: newClaims(), Assignments: newAssignments(), Plans: newPlans(), Conflicts: newConflicts(),
			Elections: newElections(), Directives: newDirectives(),
		},
		Notifications: Notifications{
			Webhooks: newWebhooks(), Dues: newDues(), Deliveries: newDeliveries(), Silences: newSilences(),
			Withheld: newWithheld(),
		},
	}
}

// table is what all tables have in common.
type table interface {
	familyName() string
	decode(name string, value []byte) (add func(*State), err error)
	fork()
}

// tables are all of them.
func (s *State) tables() []table {
	return []table{
		&s.Peers, &s.Past, &s.StaleGroups, &s.Claims, &s.Assignments, &s.Plans, &s.Conflicts, &s.Elections,
		&s.Directives, &s.Events, &s.Webhooks, &s.Dues, &s.Deliveries, &s.Silences, &s.Withheld, &s.Secrets,
		&s.Workloads, &s.Offers, &s.Placements, &s.Fleets, &s.Stalls, &s.Terms,
	}
}

// Load takes stored records in, in their order: in any other, a tree of a hundred thousand is built in twice the time.
// It empties the map as it goes, so that a record is not in memory twice.
func (s *State) Load(records map[string][]byte) (err error) {
	decoded := make(chan func(*State), 256) // decoding takes as long as indexing, so they run side by side
	go func() {
		defer close(decoded)
		err = s.decode(records, decoded)
	}()
	for add := range decoded {
		add(s)
	}
	return err
}

func (s *State) decode(records map[string][]byte, decoded chan<- func(*State)) error {
	byFamily := map[string]table{}
	for _, t := range s.tables() {
		byFamily[t.familyName()] = t
	}
	for _, stored := range slices.Sorted(maps.Keys(records)) {
		value := records[stored]
		delete(records, stored)
		family, name, err := parseKey(stored)
		if err != nil {
			return err
		}
		t := byFamily[family]
		if below, rest, is := strings.Cut(name, sep); is && byFamily[family+"/"+below] != nil { // see extension
			t, name = byFamily[family+"/"+below], rest
		}
		if t == nil {
			return fmt.Errorf("there is no table for the record %q: the program that wrote it is newer than this one",
				stored)
		}
		var add func(*State)
		if value, err = s.codec.unpack(value); err == nil {
			add, err = t.decode(name, value)
		}
		if err != nil {
			return fmt.Errorf("read the record %q: %w", stored, err)
		}
		decoded <- add
	}
	return nil
}

// View is the state as readers may keep it.
func (s *State) View() *State {
	v := *s
	v.orphans, v.unserved, v.seats, v.groups = s.orphans.Copy(), s.unserved.Copy(), s.seats.Copy(), s.groups.Copy()
	for _, t := range v.tables() {
		t.fork()
	}
	return &v
}
