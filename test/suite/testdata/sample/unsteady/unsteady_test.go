package unsteady

import (
	"os"
	"testing"
)

// TestUnsteady fails the first time.
func TestUnsteady(t *testing.T) {
	t.Run("part", func(t *testing.T) {
		if os.Mkdir(os.Getenv("SAMPLE_DIR")+"/seen", 0o700) == nil {
			t.Error("the first time")
		}
	})
}

func TestSteady(*testing.T) {}
