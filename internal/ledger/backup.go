package ledger

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// A backup is a gzip stream of JSON lines: a header, and then one line for each record. gzip's checksum and length
// reveal a file that is damaged or cut short.

const backupFormat = "coordsvc-backup-1"

// Origin identifies the cluster and store from which a backup was taken. It is empty in store format 3.
type Origin struct {
	Cluster string `json:"cluster,omitempty"`
	// Store is the kind of store, as `coordsvc store copy` names it.
	Store string `json:"store,omitempty"`
}

type backupHeader struct {
	Origin

	Format  string    `json:"format"`
	TakenAt time.Time `json:"taken_at"`
	// Entry is the number of the newest ledger entry that the backup includes.
	Entry uint64 `json:"entry"`
}

type backupRecord struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// WriteBackup writes all records of a state snapshot to w. A snapshot is immutable, so the ledger can keep writing
// meanwhile.
func WriteBackup(w io.Writer, v *state.State, origin Origin, now time.Time) error {
	packed, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	lines := json.NewEncoder(packed)
	if err := lines.Encode(backupHeader{origin, backupFormat, now.UTC(), v.NewestEntry()}); err != nil {
		return err
	}
	for key, value := range v.Records() {
		if err := lines.Encode(backupRecord{key, value}); err != nil {
			return err
		}
	}
	return packed.Close()
}

// Backup is a read-only Store, as the source for Copy.
type Backup struct {
	Origin

	TakenAt time.Time
	entry   uint64
	records map[string][]byte
}

var errNoBackup = errors.New("it is not a file of `coordsvc store backup`")

// ReadBackup reads a whole backup, and checks that it is complete.
func ReadBackup(r io.Reader) (*Backup, error) {
	packed, err := gzip.NewReader(bufio.NewReader(r))
	if err != nil {
		return nil, errNoBackup
	}
	lines := json.NewDecoder(packed)
	var header backupHeader
	if err := lines.Decode(&header); err != nil || header.Format == "" {
		return nil, errNoBackup
	} else if header.Format != backupFormat {
		return nil, fmt.Errorf("its format is %q, and this version reads %s", header.Format, backupFormat)
	}
	b := &Backup{Origin: header.Origin, TakenAt: header.TakenAt, entry: header.Entry, records: map[string][]byte{}}
	for {
		var record backupRecord
		if err := lines.Decode(&record); errors.Is(err, io.EOF) {
			return b, nil
		} else if err != nil {
			return nil, fmt.Errorf("it is damaged or cut short: %w", err)
		}
		b.records[record.Key] = record.Value
	}
}

// Len counts the records.
func (b *Backup) Len() int { return len(b.records) }

// Check returns an error if this version cannot load the backup's records with these encryption keys.
func (b *Backup) Check(keys seal.Keys) error {
	s := state.New()
	s.Keys = keys
	return cmp.Or(s.Load(maps.Clone(b.records)), s.CheckFeatures())
}

// DropUnreadable removes the records that these keys cannot decrypt, and returns their number for each record family.
func (b *Backup) DropUnreadable(keys seal.Keys) map[string]int {
	return state.DropUnreadable(b.records, keys)
}

// Load implements Store. It ends all login sessions, because users may have logged out since the backup was taken.
func (b *Backup) Load(context.Context, string) (map[string][]byte, uint64, error) {
	records := maps.Clone(b.records)
	state.ForgetSessions(records)
	return records, b.entry, nil
}

// Append implements Store.
func (b *Backup) Append(context.Context, string, Entry) error { return errors.ErrUnsupported }

// Resumed implements Resumer.
func (b *Backup) Resumed() uint64 { return b.entry }
