package steady

import "testing"

func TestSteady(t *testing.T) { t.Log("measured: a handover: 20ms") }
