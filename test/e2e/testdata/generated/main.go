// This program uses a client that OpenAPI Generator has made from a released contract.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	settings := api.NewConfiguration()
	settings.Servers = api.ServerConfigurations{{URL: os.Args[1]}}
	c := api.NewAPIClient(settings)

	heartbeat := api.NewHeartbeatRequest("generated")
	heartbeat.SetSubscriptions([]string{"ledger"})
	must(c.WorkersAPI.PostHeartbeat(ctx).HeartbeatRequest(*heartbeat).Execute())
	must(c.WorkersAPI.PostShutdown(ctx).ShutdownRequest(*api.NewShutdownRequest("generated", "graceful")).Execute())
	must(c.PeersAPI.GetSummary(ctx).Execute())
	must(c.PeersAPI.ListGroups(ctx).Execute())
	must(c.OrphansAPI.ListOrphans(ctx).Execute())
	must(c.WorkloadsAPI.GetWorkload(ctx, "mail").Execute())
	must(c.WorkloadsAPI.GetRollout(ctx, "mail").Version("v2").Execute())
	peers := must(c.PeersAPI.ListPeers(ctx).Execute())
	rollouts := must(c.WorkloadsAPI.ListRollouts(ctx, "mail").Execute())
	fmt.Printf("%d workers, %d rollout\n", len(peers.Items), len(rollouts.Rollouts))
}
