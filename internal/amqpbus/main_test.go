package amqpbus

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(engine.Main{M: m}) }
