// Package docs embeds the manual, which the service shows below /docs/.
package docs

import "embed"

//go:embed *.md */*.md img/*.png
var files embed.FS

// Files returns the pages and pictures by their paths.
func Files() embed.FS { return files }
