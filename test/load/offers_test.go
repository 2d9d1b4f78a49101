//go:build load

package load

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"
)

// BenchmarkOwnNames adds 1,000 tenants to 1,000 workers. It divides the processor time if each worker also offers a
// name of its own by that with equal lists. It also reports the slowest change of another group meanwhile.
func BenchmarkOwnNames(b *testing.B) {
	var ratios, waits []float64
	for b.Loop() {
		equal, _ := addTenants(b, func(int) string { return "inbox" })
		own, slowest := addTenants(b, func(i int) string { return fmt.Sprint("inbox-", i) })
		ratios = append(ratios, own/equal)
		waits = append(waits, slowest.Seconds())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ratios), "cpu-ratio")
	b.ReportMetric(median(waits)*1000, "ms-other-group")
	require.Less(b, median(ratios), 2.0)
}

func addTenants(b *testing.B, inboxOf func(int) string) (cpuSeconds float64, slowest time.Duration) {
	b.Helper()
	service := spawn(b)
	defer service.stop()
	var heartbeats []string
	tenants := map[string]any{}
	for i := range 1000 {
		heartbeats = append(heartbeats,
			fmt.Sprintf(`{"group":"g","instance_id":"w%d","incarnation":"1","can_serve":["t-{..}",%q]}`, i, inboxOf(i)))
		tenants[fmt.Sprint("t-", i)] = nil
	}
	post(b, service.address, "/v1/heartbeats/batch", `{"heartbeats":[`+strings.Join(heartbeats, ",")+`]}`)
	awaitOwner(b, service.address, inboxOf(999))
	members, err := client.NewMembers(client.Options{Servers: []string{"http://" + service.address}, Group: "g"})
	require.NoError(b, err)
	defer members.Close()

	before := service.cpuSeconds(b)
	otherGroup := standBy(b, service.address)
	_, err = members.Sync(b.Context(), "t-{..}", tenants, false)
	require.NoError(b, err)
	awaitOwner(b, service.address, "t-999") // the last by its bytes
	return service.cpuSeconds(b) - before, otherGroup()
}

func awaitOwner(b *testing.B, address, name string) {
	b.Helper()
	api, err := rest.NewClientWithResponses("http://" + address)
	require.NoError(b, err)
	require.Eventually(b, func() bool {
		answer, err := api.GetPlacementWithResponse(b.Context(), "g", name)
		return err == nil && answer.JSON200 != nil && answer.JSON200.Owner != nil
	}, 5*time.Minute, 20*time.Millisecond)
}
