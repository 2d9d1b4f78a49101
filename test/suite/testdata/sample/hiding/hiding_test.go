package hiding

import (
	"os"
	"testing"
)

func TestHides(t *testing.T) {
	passed := t.Run("unsteady", func(t *testing.T) {
		if os.Mkdir(os.Getenv("SAMPLE_DIR")+"/hiding", 0o700) == nil {
			t.Error("the first time")
		}
	})
	if passed {
		t.Run("broken", func(t *testing.T) { t.Error("always") })
	}
}
