package webhook

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestDescribeSharedLabels_CountsGroups(t *testing.T) {
	t.Parallel()
	// Each case has the nodes of each group's lost workers.
	for want, nodes := range map[string]map[string][]string{
		"All of them have lost a worker with node=n7.": {"a": {"n7"}, "b": {"n1", "n7"}},
		"2 of them have lost a worker with node=n7.":   {"a": {"n7"}, "b": {"n7"}, "large": {"n1", "n1", "n1"}},

		"All of them have lost a worker with node=ssh://***@n7.": {"a": {"ssh://a:b@n7"}, "b": {"ssh://a:b@n7"}},

		"": {"a": {"n7"}, "large": {"n1", "n1", "n1"}},
	} {
		withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
			beat := func(group, id, node string) {
				_, err := c.c.Heartbeat(t.Context(), model.Heartbeat{
					Group: group, InstanceID: id, Subscriptions: []string{id},
					Labels: map[string]string{"node": node, "env": "prod"},
				})
				require.NoError(t, err)
			}
			for group, lost := range nodes {
				for i, node := range lost {
					beat(group, fmt.Sprint("lost-", i), node)
				}
			}
			for range 12 {
				beat("elsewhere", "healthy", "n8")
				c.after(5 * time.Second)
			}
			assert.Equal(t, want, describeSharedLabels(c.c.View(), slices.Collect(maps.Keys(nodes))))
		})
	}
}

func TestDescribeSharedLabels_BlamesNoLabelIfNoWorkerIsHeardAtAll(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		groups := []string{"a", "b", "c"}
		for _, group := range groups {
			_, err := c.c.Heartbeat(t.Context(), model.Heartbeat{
				Group: group, InstanceID: "w", Subscriptions: []string{"s"}, Labels: map[string]string{"version": "v1"},
			})
			require.NoError(t, err)
		}
		c.after(time.Minute)
		assert.Empty(t, describeSharedLabels(c.c.View(), groups))
	})
}
