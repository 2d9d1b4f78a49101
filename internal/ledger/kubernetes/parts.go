package kubernetes

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// maxPartBytes is small, because a compaction shares the write rate limit with the writer, and a large part would delay
// it.
const maxPartBytes = 128 << 10

// writeParts stores a log, and returns the suffixes of the Secrets' names.
func (s *Store) writeParts(ctx context.Context, number uint64, log []byte) (parts []string, err error) {
	for content := range slices.Chunk(ledger.Compress(log), maxPartBytes) {
		part := fmt.Sprintf("%d-%.6x", number, sha256.Sum256(content))
		o := s.secrets.object(part, version{})
		o.Metadata.Labels[labelNumber] = strconv.FormatUint(number, 10)
		o.Data = map[string][]byte{"part": content}
		o.Immutable = true
		// A conflict is harmless, because an existing Secret of that name has the same content.
		if _, err := s.write(ctx, o); err != nil && !errors.Is(err, errOutdated) {
			return nil, err
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// readRecords replays the parts, and then the tail.
func (s *Store) readRecords(ctx context.Context, parts []string, tail []byte) (map[string][]byte, error) {
	contents := make([][]byte, len(parts))
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(8)
	for i, part := range parts {
		reading.Go(func() error {
			o, err := s.secrets.get(ctx, part)
			if err == nil && o.absent() {
				return fmt.Errorf("%w: the Secret %s is missing", ledger.ErrCorrupt, s.secrets.name(part))
			}
			contents[i] = o.Data["part"]
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	log, err := ledger.Decompress(slices.Concat(contents...))
	if err != nil {
		return nil, err
	}
	return ledger.Replay(append(log, tail...))
}

// deleteBelow deletes all parts with a number below floor, including those that no head ever listed. The request is
// safe however late it arrives.
func (s *Store) deleteBelow(ctx context.Context, floor uint64) {
	selector := fmt.Sprintf("%s=%s,%s<%d", labelCluster, s.secrets.clusterLabel(), labelNumber, floor)
	path := s.secrets.path + "?labelSelector=" + url.QueryEscape(selector)
	if err := s.secrets.api.Do(ctx, http.MethodDelete, path, nil, &struct{}{}); err != nil && ctx.Err() == nil {
		s.opts.Logger.Warn("old Secrets were not deleted; the next compaction retries", "error", err)
	}
}
