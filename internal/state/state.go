package state

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/seal"
	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// State is all stored data as of one ledger entry. A State that readers have received never changes.
type State struct {
	// Number is the number of the newest ledger entry. It only grows. Fencing tokens, epochs and event positions are
	// derived from it.
	Number      uint64
	Peers       Peers
	Past        PastEpisodes
	StaleGroups StaleGroups
	PeerAlarms  PeerAlarms
	Outages     Outages
	Crashes     CrashStreaks
	Jobs        Jobs
	Staffings   Staffings
	Refusals    Refusals
	BusOutages  BusOutages
	BusAlarms   BusAlarms
	Suspensions Suspensions
	Cuts        Cuts
	Incidents   Incidents
	// OpenAlarms is derived from the records of all kinds of alarms.
	OpenAlarms    OpenAlarms
	Reliabilities Reliabilities
	ClaimTables
	Events      Events
	JournalCuts JournalCuts
	WebhookTables
	Secrets     Secrets
	Terms       TermLog
	Audit       Audit
	Logouts     LogoutLog
	Credentials Credentials
	StoreAlarms StoreAlarms
	Features    FeatureLog
	PlacementTables
	WatchedTables
	RolloutLogs Table[*RolloutLog]
	Usage       Usage
	// Keys encrypt the records that hold secrets. Set them before Load.
	Keys seal.Keys

	// This is the index of all orphans, current and past. It is kept here because it depends on several tables.
	orphans tree.Set
	// This set has the subscriptions that no peer serves, but whose alarm an operator has dismissed.
	unattended tree.Set
	rows       rowIndex
	// workersByLoad indexes the workers that may get more subscriptions, sorted by their current load.
	workersByLoad tree.Set
	// groups has the groups with peers, or with subscriptions that should run.
	groups tree.Set
	codec  *table.Codec
	// keysInUse has the ids of the keys that the stored secrets are encrypted with.
	keysInUse map[string]bool
	// featuresChanged is true if the stored record of the features may be outdated.
	featuresChanged bool
	// unsaved has the writes that complete a migration.
	unsaved []func(*Draft)
}

// PlacementTables say which subscriptions should run, and on which workers.
type PlacementTables struct {
	Workloads    Workloads
	Members      Members
	Offers       Offers
	Placements   Placements
	Fleets       Fleets
	Rollouts     Rollouts
	Stalls       Stalls
	Runs         Runs
	Checkpoints  Checkpoints
	FormerValues FormerCheckpoints
	// EarlierFormerValues has the previous checkpoint values that a newer value with the same cause has superseded.
	EarlierFormerValues FormerCheckpoints

	CheckpointAlarms CheckpointAlarms
}

// ClaimTables has the records of peers that choose their own subscriptions, and of elections and drain requests.
type ClaimTables struct {
	Claims      Claims
	Assignments Assignments
	Plans       Plans
	Conflicts   Conflicts
	Elections   Elections
	Directives  Directives
}

// WebhookTables has the tables of webhooks. An event is in Unsent before its first delivery attempt, and in Deliveries
// afterwards.
type WebhookTables struct {
	Webhooks   Webhooks
	Unsent     UnsentEvents
	Deliveries Deliveries
	Silences   Silences
	Withheld   WithheldEvents
}

// New returns an empty state.
func New() State {
	s := State{
		Peers: newPeers(), Past: newPastEpisodes(), StaleGroups: newStaleGroups(), Events: newEvents(),
		Secrets: newSecrets(), codec: table.NewCodec(),
		Terms: newTermLog(), Audit: newAudit(), Logouts: newLogoutLog(), PeerAlarms: newPeerAlarms(),
		StoreAlarms: newStoreAlarms(), Refusals: newRefusals(), BusOutages: newBusOutages(),
		BusAlarms: newBusAlarms(), Suspensions: newSuspensions(), Jobs: newJobs(),
		Outages: newOutages(), Staffings: newStaffings(), Cuts: newCuts(), Incidents: newIncidents(),
		Reliabilities: newReliabilities(),
		Credentials:   newCredentials(), keysInUse: map[string]bool{}, Features: newFeatureLog(), featuresChanged: true,
		JournalCuts: newJournalCuts(), Crashes: newCrashStreaks(), WatchedTables: newWatchedTables(),
		RolloutLogs: newTable[RolloutLog](extensionPrefix+"rollout-log", timesStay),
		PlacementTables: PlacementTables{
			Workloads: newWorkloads(), Offers: newOffers(), Placements: newPlacements(), Fleets: newFleets(),
			Stalls: newStalls(), Runs: newRuns(), Members: newMembers(), Rollouts: newRollouts("rollout"),
			Checkpoints: newCheckpoints(), FormerValues: newFormerCheckpoints("former"),
			CheckpointAlarms:    newCheckpointAlarms(),
			EarlierFormerValues: newFormerCheckpoints("earlier"),
		},
		ClaimTables: ClaimTables{
			Claims: newClaims(), Assignments: newAssignments(), Plans: newPlans(), Conflicts: newConflicts(),
			Elections: newElections(), Directives: newDirectives(),
		},
		WebhookTables: WebhookTables{
			Webhooks: newWebhooks(), Unsent: newUnsentEvents(), Deliveries: newDeliveries(), Silences: newSilences(),
			Withheld: newWithheld(),
		},
	}
	s.registerFeatures()
	return s
}

// tables returns all tables of the state.
func (s *State) tables() []*anyTable {
	return []*anyTable{
		&s.Peers.anyTable, &s.Past.anyTable, &s.StaleGroups.anyTable, &s.Claims.anyTable,
		&s.Assignments.anyTable, &s.Plans.anyTable, &s.Conflicts.anyTable, &s.Elections.anyTable,
		&s.Directives.anyTable, &s.Events.anyTable, &s.Webhooks.anyTable, &s.Unsent.anyTable,
		&s.Deliveries.anyTable, &s.Silences.anyTable, &s.Withheld.anyTable, &s.Secrets.anyTable,
		&s.Workloads.anyTable, &s.Offers.anyTable, &s.Placements.anyTable, &s.Fleets.anyTable,
		&s.Stalls.anyTable, &s.Runs.anyTable, &s.Terms.anyTable, &s.Members.anyTable,
		&s.StoreAlarms.anyTable, &s.Refusals.anyTable, &s.BusOutages.anyTable, &s.Crashes.anyTable,
		&s.BusAlarms.anyTable, &s.Suspensions.anyTable, &s.Jobs.anyTable, &s.Staffings.anyTable,
		&s.Audit.anyTable, &s.Logouts.anyTable, &s.Credentials.anyTable, &s.Rollouts.anyTable,
		&s.Features.anyTable, &s.PeerAlarms.anyTable, &s.Checkpoints.anyTable, &s.JournalCuts.anyTable,
		&s.FormerValues.anyTable, &s.EarlierFormerValues.anyTable, &s.CheckpointAlarms.anyTable,
		&s.WatchedRuns.anyTable, &s.WatchedRollouts.anyTable, &s.WatchedVersions.anyTable, &s.RolloutLogs.anyTable,
		&s.Outages.anyTable, &s.Cuts.anyTable, &s.Incidents.anyTable, &s.Reliabilities.anyTable,
	}
}

// Load decodes stored records into the state. It inserts them in key order, which is twice as fast for a large tree. It
// empties the map as it goes, so that no record is in memory twice.
func (s *State) Load(records map[string][]byte) (err error) {
	decoded := make(chan func(*State), 256) // decoding takes as long as indexing, so they run side by side
	go func() {
		defer close(decoded)
		err = s.decode(records, decoded)
	}()
	for add := range decoded {
		add(s)
	}
	s.migrateCrashCounts()
	s.migratePlacedWork()
	s.migrateAlarms()
	s.migrateIncidents()
	return err
}

func (s *State) decode(records map[string][]byte, decoded chan<- func(*State)) error {
	byFamily := s.tablesByFamily()
	for _, stored := range slices.Sorted(maps.Keys(records)) {
		value := records[stored]
		delete(records, stored)
		t, name, err := tableOf(byFamily, stored)
		if err != nil {
			return err
		}
		add, secret, err := s.decodeRecord(t, stored, name, value)
		if err != nil {
			return fmt.Errorf("read the record %q: %w", stored, err)
		}
		if secret {
			s.keysInUse[seal.IDOf(value)] = true
		}
		decoded <- add
	}
	return nil
}

func (s *State) tablesByFamily() map[string]*anyTable {
	byFamily := map[string]*anyTable{}
	for _, t := range s.tables() {
		byFamily[t.Family()] = t
	}
	return byFamily
}

// tableOf returns the table of a stored key, and the record's name in it.
func tableOf(byFamily map[string]*anyTable, stored string) (_ *anyTable, name string, _ error) {
	family, name, err := table.ParseStoredKey(stored)
	if err != nil {
		return nil, "", err
	}
	// Some key prefixes have two parts, such as "secret/placement". Prefer such a match.
	if below, rest, is := strings.Cut(name, sep); is && byFamily[family+"/"+below] != nil {
		return byFamily[family+"/"+below], rest, nil
	}
	if byFamily[family] == nil {
		return nil, "", fmt.Errorf("there is no table for the record %q: the program that wrote it is newer than this one",
			stored)
	}
	return byFamily[family], name, nil
}

func (s *State) decodeRecord(t *anyTable, stored, name string, sealed []byte) (add func(*State), secret bool, _ error) {
	value, err := s.Keys.Open(stored, sealed)
	if err == nil {
		value, err = s.codec.Unpack(value)
	}
	if err != nil {
		return nil, false, err
	}
	return decodeRow(t, name, value)
}

// Records yields all records in their stored form, with their keys.
func (s *State) Records() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		own := table.NewCodec() // a separate codec, so that the ledger's writer never waits for this loop
		for _, t := range s.tables() {
			if !encodeRows(t, own, s.Keys, yield) {
				return
			}
		}
	}
}

// View returns a snapshot for readers. It is cheap, because the trees are copied on write.
func (s *State) View() *State {
	v := *s
	v.orphans = s.orphans.Copy()
	v.unattended = s.unattended.Copy()
	v.rows = s.rows.copy()
	v.workersByLoad = s.workersByLoad.Copy()
	v.Usage = s.Usage.fork()
	v.OpenAlarms = s.OpenAlarms.fork()
	v.groups = s.groups.Copy()
	for _, t := range v.tables() {
		fork(t)
	}
	return &v
}
