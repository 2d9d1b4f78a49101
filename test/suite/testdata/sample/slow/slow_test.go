package slow

import "testing"

func TestHangs(*testing.T) { select {} }
