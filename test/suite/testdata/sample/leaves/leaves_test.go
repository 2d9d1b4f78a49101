package leaves

import (
	"os"
	"testing"
)

var leaked bool

func TestMain(m *testing.M) {
	m.Run()
	if leaked {
		println("something is left behind")
		os.Exit(1)
	}
}

func TestPasses(*testing.T) { leaked = true }
