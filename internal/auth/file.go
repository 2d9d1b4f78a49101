package auth

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// Options configures Open.
type Options struct {
	// Path is the path of the file, or of a symbolic link to it.
	Path string
	// Admin, if set, is an admin's token that counts as an entry of the file.
	Admin string
	// Every is how often Run checks the file for a change. The default is a second.
	Every time.Duration
	// Now is the clock. The default is time.Now.
	Now func() time.Time
	// Logger records each version of the file that is loaded or refused. It may be nil.
	Logger *slog.Logger
}

const defaultEvery = time.Second

// mtimeResolution is the coarsest resolution of modification times. Two changes within that time may have the same one.
const mtimeResolution = 2 * time.Second

// File is a loaded token file. Run reloads it when it changes.
type File struct {
	options Options
	current atomic.Pointer[state]

	// Only Run uses these fields, which describe the file at its last check. seen is nil if the file could not be read.
	seen   os.FileInfo
	readAt time.Time
	digest hash // of the content in use
	// warned has the last warning about each token's expiry, by its id.
	warned map[string]string
}

// state holds the tokens in use, and the reason why a newer version of the file was rejected.
type state struct {
	tokens  *Tokens
	problem string
	since   time.Time
}

// Open reads a token file, and fails when it cannot be used. Run then keeps it up to date.
func Open(o Options) (*File, error) {
	if o.Every <= 0 {
		o.Every = defaultEvery
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	f := &File{options: o}
	f.current.Store(&state{tokens: &Tokens{}})
	content, tokens, err := f.load()
	if err != nil {
		return nil, err
	}
	f.activate(content, tokens)
	return f, nil
}

// Verify returns the principal of a token in the current version of the file. It never blocks.
func (f *File) Verify(token string) (Principal, bool) {
	return f.unlessExpired(f.current.Load().tokens.Verify(token))
}

// Identify implements TokenSource.
func (f *File) Identify(token string) (Principal, error) {
	if p, known := f.Verify(token); known {
		return p, nil
	}
	return Principal{}, ErrRefused
}

// Tokens returns the tokens that are currently in use.
func (f *File) Tokens() *Tokens { return f.current.Load().tokens }

// Problem returns why the newest version of the file was rejected, or "".
func (f *File) Problem() string { return f.current.Load().problem }

// Since returns when the current version was loaded, or when the current problem began.
func (f *File) Since() time.Time { return f.current.Load().since }

// Warnings returns the warnings about the version in use.
func (f *File) Warnings() []string { return f.current.Load().tokens.Warnings() }

// Run reloads the file when it changes, until the context ends, and then returns nil. Call it only once.
func (f *File) Run(ctx context.Context) error {
	ticker := time.NewTicker(f.options.Every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			f.poll()
			f.warnOfExpiries()
		}
	}
}

// poll checks the file once. It follows symbolic links, so that a new target counts as a change.
func (f *File) poll() {
	if info, err := os.Stat(f.options.Path); err == nil && f.unchanged(info) {
		return
	}
	content, tokens, err := f.load()
	now := f.current.Load()
	switch {
	case err != nil && err.Error() != now.problem:
		f.options.Logger.Error("token file is invalid; keeping the last valid version", "path", f.options.Path,
			"error", err)
		f.current.Store(&state{tokens: now.tokens, problem: err.Error(), since: f.options.Now()})
	case err != nil:
		// The error has already been logged.
	case now.problem != "" || f.digest != sha256.Sum256(content) || !slices.Equal(tokens.warnings, now.tokens.warnings):
		f.activate(content, tokens)
	}
}

// unchanged reports whether this version of the file has already been read.
func (f *File) unchanged(info os.FileInfo) bool {
	return f.seen != nil && os.SameFile(f.seen, info) && f.seen.Size() == info.Size() && f.seen.Mode() == info.Mode() &&
		f.seen.ModTime().Equal(info.ModTime()) && f.readAt.Sub(info.ModTime()) > mtimeResolution
}

// load reads and parses the file, and records its metadata for the next check.
func (f *File) load() ([]byte, *Tokens, error) {
	readAt := f.options.Now()
	content, info, err := readFile(f.options.Path)
	f.seen = info
	f.readAt = readAt
	if err == nil && f.options.Admin != "" {
		content, err = withAdmin(f.options.Path, content, f.options.Admin)
	}
	if err != nil {
		return nil, nil, err
	}
	tokens, err := parse(f.options.Path, content, info)
	return content, tokens, err
}

// activate makes a newly loaded version the current one.
func (f *File) activate(content []byte, tokens *Tokens) {
	for _, warning := range tokens.warnings {
		if !slices.Contains(f.current.Load().tokens.warnings, warning) {
			f.options.Logger.Warn("token file has warnings", "path", f.options.Path, "warning", warning)
		}
	}
	f.digest = sha256.Sum256(content)
	f.current.Store(&state{tokens: tokens, since: f.options.Now()})
	f.options.Logger.Info("token file loaded", "path", f.options.Path, "tokens", len(tokens.entries),
		"names", len(tokens.byName), "service_accounts", len(tokens.accounts), "identities", len(tokens.identities))
}
