package app

import (
	"context"
	"log/slog"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
)

// The names of the files that are reread, as parts of the service's health.
const partTokens, partCertificate, partKeys = "tokens", "certificate", "keys"

// mountedFile is a file that is mounted by itself. Such a mount follows the file and not its name, so it keeps showing
// the old one after an editor or a renewal has saved a new one.
type mountedFile struct {
	part, path string
	// advice says what follows from a replacement, and what to do.
	advice string
	// point is where the file is mounted, and name was its name outside at the start.
	point, name string
	// replacedAt is nil while the service sees the file.
	replacedAt atomic.Pointer[time.Time]
}

func (f *mountedFile) problem() string {
	return f.path + ": it is mounted by itself, and was replaced or removed outside the container, as many editors " +
		"do, so the service can no longer see it" + f.advice
}

// mountTable reads the list of mounts, as procfs.GetMounts does.
type mountTable func() ([]*procfs.MountInfo, error)

// mounts watches those files that the service rereads, and that are mounted by themselves.
type mounts struct {
	table mountTable
	files []*mountedFile
	log   *slog.Logger
}

func findMounts(o *Options, table mountTable, log *slog.Logger) mounts {
	const restart = "; restart the container"
	files := []*mountedFile{
		{part: partTokens, path: o.AuthFile, advice: ", and revoked tokens still work" + restart},
		{part: partCertificate, path: o.TLS.CertFile, advice: restart},
		{part: partCertificate, path: o.TLS.KeyFile, advice: restart},
		{part: partCertificate, path: o.TLS.CAFile, advice: restart},
		{part: partKeys, path: o.SecretKeyFile, advice: "; check that the new file has the keys in use, and restart"},
	}
	m := mounts{table: table, log: log}
	sources := m.sources()
	m.files = slices.DeleteFunc(files, func(f *mountedFile) bool {
		file, _ := filepath.Abs(f.path)       // reading the file reports any error
		file, _ = filepath.EvalSymlinks(file) // likewise
		f.point = strings.ReplaceAll(file, " ", `\040`)
		f.name = path.Base(strings.TrimSuffix(sources[f.point], "//deleted"))
		return f.path == "" || sources[f.point] == ""
	})
	return m
}

// sources returns the current path outside for each mount point. Linux appends "//deleted" if there is none.
func (m mounts) sources() map[string]string {
	table, _ := m.table() // only Linux has it
	sources := map[string]string{}
	for _, mount := range table {
		sources[mount.MountPoint] = mount.Root
	}
	return sources
}

// run checks the mounts each second, until ctx ends.
func (m mounts) run(ctx context.Context) error {
	for tick := time.Tick(time.Second); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			m.check()
		}
	}
}

// check finds the files that were deleted outside, or renamed, as to an editor's backup.
func (m mounts) check() {
	sources := m.sources()
	for _, f := range m.files {
		if source := sources[f.point]; source == "" || path.Base(source) == f.name {
			f.replacedAt.Store(nil)
		} else if f.replacedAt.CompareAndSwap(nil, new(time.Now())) {
			m.log.Error("a mounted file was replaced; keeping the last version", "error", f.problem())
		}
	}
}

// problem says which file of a part the service can no longer see, and since when. It returns "" if there is none.
func (m mounts) problem(part string) (problem string, since time.Time) {
	for _, f := range m.files {
		if at := f.replacedAt.Load(); at != nil && f.part == part {
			return f.problem(), *at
		}
	}
	return "", time.Time{}
}
