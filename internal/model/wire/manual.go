package wire

import "strings"

// IsManual reports whether a path is that of a page or a picture of the manual. Each replica serves those itself, and
// without a token, so that a runbook opens while there is no leader.
func IsManual(path string) bool {
	inManual := strings.HasPrefix(path, "/docs/") || strings.HasPrefix(path, "/clients/")
	return inManual && (strings.HasSuffix(path, ".md") || strings.HasSuffix(path, ".png"))
}
