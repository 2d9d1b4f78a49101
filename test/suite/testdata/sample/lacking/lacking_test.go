package lacking

import "testing"

func TestNeeds(t *testing.T) { t.Skip("left out: nginx is not installed") }
