package spelling

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNearMiss(t *testing.T) {
	t.Parallel()
	known := []string{"all", "q", "group", "dry_run", "duration_seconds", "alert_after_seconds"}
	for typed, meant := range map[string]string{
		"Group": "group", "groups": "group", "gruop": "group", "DRY-RUN": "dry_run", "dryRun": "dry_run",
		"duration": "duration_seconds", "duration_ms": "duration_seconds", "for": "duration_seconds",
		"alret_aftr": "alert_after_seconds", "ALL": "all",
		"": "", "_": "", "v": "", "alt": "", "team": "", "grape": "", strings.Repeat("group", 20): "",
	} {
		assert.Equal(t, meant, NearMiss(typed, known), typed)
	}
}

func TestNearest(t *testing.T) {
	t.Parallel()
	known := []string{"listen", "data_dir"}
	for typed, meant := range map[string]string{"data-dir": "data_dir", "lstn": "listen", "port": ""} {
		assert.Equal(t, meant, Nearest(typed, known), typed)
	}
}
