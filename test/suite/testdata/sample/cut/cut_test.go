package cut

import (
	"os"
	"testing"
)

// TestExits ends the process the first time.
func TestExits(*testing.T) {
	if os.Mkdir(os.Getenv("SAMPLE_DIR")+"/cut", 0o700) == nil {
		os.Exit(1)
	}
}

func TestNeverRuns(t *testing.T) { t.Error("always") }
