package broken

import "testing"

func TestBroken(t *testing.T) { t.Error("always") }
