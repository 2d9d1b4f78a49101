package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestForget_RemovesDepartedPeersEarlyWhileMemoryIsShort(t *testing.T) {
	t.Parallel()
	for _, memory := range []error{nil, model.ErrLimit} {
		for age, kept := range map[time.Duration]bool{leastRetention: true, leastRetention + 1: memory == nil} {
			c := newCrew(t)
			c.join("a", "s")
			c.finish("a")
			c.rules.Memory = func() error { return memory }
			c.wait(age)
			assert.Equal(t, kept, c.peer("a") != nil, "%v after %v", memory, age)
		}
	}
}
