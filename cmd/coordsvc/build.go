package main

import (
	"runtime"
	"runtime/debug"

	"github.com/coordsvc/coordsvc/internal/app"
)

// The linker sets version and revision: -ldflags "-X main.version=v1.2.3". A release is built without the
// toolchain's own stamp, so that its bytes do not depend on the repository's tags.
var (
	version  = ""
	revision = "" //nolint:gochecknoglobals // the linker can set nothing else
)

// buildInfo returns the version information from the linker flags, or else from what the Go toolchain has recorded.
func buildInfo() app.Build {
	b := app.Build{Version: version, Revision: "unknown", GoVersion: runtime.Version()}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return withVersion(b, "unversioned")
	}
	dirty := ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			b.Revision = setting.Value
		case setting.Key == "vcs.modified" && setting.Value == "true":
			dirty = "+modified"
		}
	}
	b.Revision += dirty
	if revision != "" {
		b.Revision = revision
	}
	if info.Main.Version == "" {
		return withVersion(b, "unversioned")
	}
	return withVersion(b, info.Main.Version)
}

func withVersion(b app.Build, fallback string) app.Build {
	if b.Version == "" {
		b.Version = fallback
	}
	return b
}
