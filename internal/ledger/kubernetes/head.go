package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

const headFormat = 1

// head is the Secret that lists the log's parts and holds its newest entries. It is the only Secret of the ledger that
// is ever updated.
type head struct {
	Format int `json:"format"`
	// Term is the session that called Load last. Hash and Number identify that session's newest write.
	Term   string `json:"term"`
	Hash   string `json:"hash"`
	Number uint64 `json:"number"`
	// Entry is the number of the newest entry. Unlike Number, it is not raised by Load.
	Entry uint64 `json:"entry"`
	// Parts names the Secrets that hold the log, except for the newest entries in tail. The first SnapshotParts of them
	// are a snapshot.
	Parts         []string `json:"parts"`
	SnapshotParts int      `json:"snapshot_parts"`
	// Floor is the snapshot's entry number. Parts with a lower number are no longer used, and can be deleted.
	Floor uint64 `json:"floor"`

	tail    []byte
	version version
}

// readHead returns a zero head for an empty store.
func (s *Store) readHead(ctx context.Context) (head, error) {
	o, err := s.secrets.get(ctx, "head")
	if err != nil || o.absent() {
		return head{}, err
	}
	h := head{version: o.Metadata.version}
	if json.Unmarshal(o.Data["head"], &h) != nil || h.Format != headFormat {
		return head{}, fmt.Errorf("%w: the Secret %s is damaged, or a later version wrote it", ledger.ErrCorrupt,
			o.Metadata.Name)
	}
	h.tail, err = ledger.Decompress(o.Data["tail"])
	return h, err
}

// checkUnused returns an error if the head is missing from a store that has been used before. It looks for the leader's
// Secret, which is only written after the head.
func (s *Store) checkUnused(ctx context.Context) error {
	leader, err := s.secrets.get(ctx, "leader")
	if err != nil || leader.absent() {
		return err
	}
	return fmt.Errorf("%w: the Secret %s is missing; to restore or to start empty, delete those with the label %s=%s",
		ledger.ErrCorrupt, s.secrets.name("head"), labelCluster, s.secrets.clusterLabel())
}

// commit replaces s.head, or returns ledger.ErrDeposed if another writer has.
func (s *Store) commit(ctx context.Context, next head) error {
	for {
		err := s.writeHead(ctx, next)
		if !errors.Is(err, errOutdated) {
			return err
		}
		stored, err := s.readHead(ctx)
		switch {
		case err != nil:
			return err
		case stored.Hash == next.Hash: // an earlier attempt succeeded, but its response was lost
			s.head = stored
			return nil
		case stored.Hash != s.head.Hash:
			return ledger.ErrDeposed
		}
		s.head.version = stored.version // only its metadata changed, as by a new label
	}
}

func (s *Store) writeHead(ctx context.Context, next head) error {
	next.Format = headFormat
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	o := s.secrets.object("head", s.head.version)
	o.Data = map[string][]byte{"head": text, "tail": ledger.Compress(next.tail)}
	next.version, err = s.write(ctx, o)
	if err == nil {
		s.head = next
	}
	return err
}
