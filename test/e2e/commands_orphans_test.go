//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func (s *service) leaveOrphans(group string, subs ...string) {
	s.post(202, "/v1/shutdowns", object{
		"group": group, "instance_id": "w", "intent": "graceful", "finished": true, "subscriptions": subs,
	})
}

func TestOrphansDismissesAllThatAreNamedOrNone(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.leaveOrphans("eu", "ledger", "mail", "stock")
	s.leaveOrphans("us", "ledger")
	assert.Equal(t, 2, operate(t, s.url, "orphans", "dismiss", "mail", "ledger").code, "two groups have ledger")
	assert.Equal(t, 3, operate(t, s.url, "orphans", "dismiss", "mail", "stokc").code)
	assert.Equal(t, 4, strings.Count(s.prints("orphans"), "orp_"))
	s.prints("orphans", "dismiss", "ledger, mail", "--group", "eu", "--reason", "retired")
	s.prints("orphans", "dismiss", fmt.Sprint(items(t, s.get("/v1/orphans?group=us"))[0]["id"]))
	assert.Regexp(t, `NOTE eu stock w stopped \S+ orp_\w+ -$`, s.prints("orphans"))
	assert.Equal(t, 2, strings.Count(s.prints("orphans", "--all"), "dismissed: retired"))
}
