package app

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/ledger/keyfile"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/state/seal"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// CopyOptions has the options of CopyStore. From and To name stores, such as StoreEmbedded.
type CopyOptions struct {
	From, To string
	// ToCluster is the target's cluster name. If it is "", the source's is used.
	ToCluster string
	// ToURLFile is a file with the target's URL. It is needed if Options.Store describes the source.
	ToURLFile string
	// ToTLS has the target's TLS files. The default is Options.Store.TLS, unless those belong to the source.
	ToTLS endpoint.TLSFiles
	// Replace allows a target that holds data.
	Replace bool
}

// CopyStore copies a stopped service's data, and returns the number of records. o has the settings of both stores. It
// holds both elections meanwhile, so no replica leads.
func CopyStore(ctx context.Context, o Options, c CopyOptions) (int, error) {
	files := &validator{}
	files.rereadable("store-url-file", o.Store.URLFile)
	files.rereadable("to-url-file", c.ToURLFile)
	if err := files.result(); err != nil {
		return 0, err
	}
	from, to := c.sides(o)
	if err := cmp.Or(c.check(&from, &to), from.Validate(), c.validateTarget(&to), from.checkDataDir()); err != nil {
		return 0, err
	}
	source, release, err := holdElection(ctx, &from)
	defer release()
	if err != nil {
		return 0, fmt.Errorf("the source: %w", err)
	}
	keys, err := to.keys()
	if err != nil {
		return 0, err
	}
	audit := storeCommandAudit("store.copy", c.To,
		map[string]any{"store": c.From, "cluster": from.Cluster}, map[string]any{"store": c.To, "cluster": to.Cluster})
	n, err := copyInto(ctx, &to, source, c.Replace, keys, audit)
	if errors.Is(err, ledger.ErrEmpty) {
		return 0, fmt.Errorf("%w for the cluster %q; check --cluster", err, from.Cluster)
	}
	return n, err
}

// sides returns the options of the source and of the target.
func (c CopyOptions) sides(o Options) (from, to Options) {
	from = o.withOnlyStore(c.From)
	if c.ToURLFile != "" {
		if from.Store.isSet() {
			o.Store.TLS = endpoint.TLSFiles{}
		}
		o.Store.URL = ""
		o.Store.URLFile = c.ToURLFile
		o.Postgres.URL = ""
		o.Postgres.URLFile = ""
	}
	to = o.withOnlyStore(c.To)
	to.Store.TLS = cmp.Or(c.ToTLS, o.Store.TLS)
	to.Cluster = cmp.Or(c.ToCluster, o.Cluster)
	return from, to
}

// Origin returns the cluster and store names that a backup of this service records.
func (o *Options) Origin() ledger.Origin { return ledger.Origin{Cluster: o.Cluster, Store: o.store()} }

// RestoreOptions has the options of RestoreStore.
type RestoreOptions struct {
	// Replace allows a target that holds data.
	Replace bool
	// SkipEncrypted leaves out the records for which the encryption key is missing.
	SkipEncrypted bool
}

// RestoreStore writes a backup into the store of a stopped service. It counts the skipped records by their family.
func RestoreStore(
	ctx context.Context, o Options, b *ledger.Backup, r RestoreOptions,
) (skipped map[string]int, _ error) {
	to := o.withOnlyStore(o.store())
	if err := to.Validate(); err != nil {
		return nil, err
	}
	keys, err := o.keys()
	if err != nil {
		return nil, err
	}
	if r.SkipEncrypted {
		skipped = b.DropUnreadable(keys)
	}
	if err := b.Check(keys); errors.Is(err, seal.ErrKey) {
		return nil, fmt.Errorf("the backup: %w. If that key is lost, --skip-encrypted restores the rest", err)
	} else if err != nil {
		return nil, fmt.Errorf("the backup: %w", err)
	}
	audit := storeCommandAudit("store.restore", to.store(),
		map[string]any{"backup_taken_at": nil}, map[string]any{"backup_taken_at": b.TakenAt})
	_, err = copyInto(ctx, &to, ledger.CopySide{Store: b}, r.Replace, keys, audit)
	return skipped, err
}

// storeCommandAudit returns the audit record for a `coordsvc store` command. It names the OS account and the host,
// because such a command has no token.
func storeCommandAudit(action, store string, before, after map[string]any) *state.AuditRecord {
	origin := auth.ThisProcess()
	change := model.Change{Kind: "store", Name: store}
	change.Before, _ = json.Marshal(before) //nolint:errchkjson // texts and times
	change.After, _ = json.Marshal(after)   //nolint:errchkjson // texts and times
	return &state.AuditRecord{
		Author: model.Author{By: origin.Account, Address: origin.Host, Via: model.ViaStore, Action: action},
		At:     time.Now().UTC(), Changes: []model.Change{change},
	}
}

func copyInto(
	ctx context.Context, to *Options, source ledger.CopySide, replace bool, keys seal.Keys, audit *state.AuditRecord,
) (int, error) {
	target, release, err := holdElection(ctx, to)
	defer release()
	if err != nil {
		return 0, fmt.Errorf("the target: %w", err)
	}
	target.Keys = keys
	target.Audit = audit
	n, err := ledger.Copy(ctx, source, target, replace)
	if errors.Is(err, ledger.ErrNotEmpty) {
		return 0, fmt.Errorf("%w; --replace deletes it", err)
	}
	return n, err
}

func (o *Options) keys() (seal.Keys, error) {
	keys, err := keyfile.Read(o.SecretKeyFile)
	if err != nil {
		return keys, fmt.Errorf("secret-key-file: %w", err)
	}
	return keys, nil
}

func (c CopyOptions) check(from, to *Options) error {
	v := &validator{}
	for _, side := range []struct{ flag, want, have string }{{"from", c.From, from.store()}, {"to", c.To, to.store()}} {
		switch kind := storeNamed(side.want); {
		case side.want == side.have:
		case kind.name == "":
			v.addError(side.flag, "%q is not a store; use %s", side.want, StoreNames())
		case kind.needs != "":
			v.addError(side.flag, "needs %s", kind.needs)
		default:
			v.addError(side.flag, "needs a URL of %s in store-url, store-url-file or to-url-file; a URL begins with %s",
				side.want, storeSchemes)
		}
	}
	sameCluster := from.Cluster == to.Cluster && c.ToURLFile == ""
	if len(v.problems) == 0 && c.From == c.To && (c.From == StoreEmbedded || sameCluster) {
		v.addError("to", "is the same store as the source")
	}
	return v.result()
}

// validateTarget validates the target's options. Its errors name the --to-* flags rather than the settings that those
// replace.
func (c CopyOptions) validateTarget(to *Options) error {
	own := map[string]string{
		"store-url-file": c.ToURLFile,
		"store-ca-file":  c.ToTLS.CAFile, "store-cert-file": c.ToTLS.CertFile, "store-key-file": c.ToTLS.KeyFile,
	}
	err := to.Validate()
	if invalid, is := errors.AsType[*InvalidOptionsError](err); is {
		for i, fault := range invalid.Errors {
			if own[fault.Setting] != "" {
				invalid.Errors[i].Setting = strings.Replace(fault.Setting, "store-", "to-", 1)
			}
		}
	}
	return err
}

// leaseReporter is a store that can tell how long a stopped leader's lease lasts.
type leaseReporter interface {
	HoldersLease(ctx context.Context) time.Duration
}

// holdElectionTimeout is the timeout for winning the election. It is longer than a killed leader keeps its Consul
// session by default.
const holdElectionTimeout = 5 * time.Second

// holdElection wins a store's election, so that no replica leads during a copy or a restore. It announces no leader, so
// the replicas wait as they do for one that is still loading.
func holdElection(ctx context.Context, o *Options) (_ ledger.CopySide, release func(), err error) {
	won := make(chan string)
	e := &engines{}
	e.takeEpoch = func(ctx context.Context, session string) (uint64, error) {
		select {
		case won <- session:
			<-ctx.Done()
		case <-ctx.Done():
		}
		return 0, context.Cause(ctx)
	}
	if err := e.openStore(ctx, o, &net.TCPAddr{IP: net.IPv6loopback}, slog.New(slog.DiscardHandler)); err != nil {
		return ledger.CopySide{}, func() {}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var electing sync.WaitGroup
	electing.Go(func() { _ = e.elector.Run(ctx) }) // Run fails only if a health check is configured
	release = func() { cancel(); electing.Wait(); _ = e.closeStore() }
	wait := holdElectionTimeout
	// Such a lease expires only while a replica observes it, so wait for its whole length.
	if store, is := e.ledger.(leaseReporter); is {
		wait += store.HoldersLease(ctx)
	}
	select {
	case session := <-won:
		return ledger.CopySide{Store: e.ledger, Session: session}, release, nil
	case <-ctx.Done():
		return ledger.CopySide{}, release, ctx.Err()
	case <-time.After(wait):
	}
	if leader := e.elector.CurrentLeader(); leader != "" {
		return ledger.CopySide{}, release, fmt.Errorf("the replica %q leads; stop all replicas first", leader)
	}
	return ledger.CopySide{}, release, errors.New(cmp.Or(e.elector.Health().Reason, "its election was not won in time"))
}

// checkDataDir fails if an embedded store that is to be read does not exist. Opening it would create an empty one.
func (o *Options) checkDataDir() error {
	if _, err := os.Stat(filepath.Join(o.DataDir, file.Database)); err != nil && o.store() == StoreEmbedded {
		return fmt.Errorf("--data-dir has no store: %w", err)
	}
	return nil
}

// FoldStore folds the log of a stopped service's embedded store, as a clean stop does.
func FoldStore(ctx context.Context, o Options) error {
	if o.store() != StoreEmbedded {
		return fmt.Errorf("only the embedded store has a log to fold, and these settings select %s", o.store())
	}
	if err := o.checkDataDir(); err != nil {
		return err
	}
	return file.Fold(ctx, o.DataDir)
}
