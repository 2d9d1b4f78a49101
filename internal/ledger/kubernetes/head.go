package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

const headFormat = 1

// head is the only part of the ledger that changes.
type head struct {
	Format int `json:"format"`
	// Term is the session that loaded last. Hash names its newest write, and Number is that write's.
	Term   string `json:"term"`
	Hash   string `json:"hash"`
	Number uint64 `json:"number"`
	// Entry is the newest entry's number. A load is no entry.
	Entry uint64 `json:"entry"`
	// Parts hold the log before the tail. The first SnapshotParts of them are a snapshot.
	Parts         []string `json:"parts"`
	SnapshotParts int      `json:"snapshot_parts"`
	// Floor is the snapshot's number. Neither this head nor a later one names a part with a lower number.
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
	h.tail, err = decompress(o.Data["tail"])
	return h, err
}

// checkUnused tells a new store from one that has lost its head. A leader writes its own Secret only after the head.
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
	o.Data = map[string][]byte{"head": text, "tail": compress(next.tail)}
	next.version, err = s.write(ctx, o)
	if err == nil {
		s.head = next
	}
	return err
}
