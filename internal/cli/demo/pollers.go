package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	goclient "github.com/coordsvc/coordsvc/client"
)

const (
	pollerGroup   = "pollers"
	pollerWorkers = 2
)

// poll runs a group of steps until ctx ends: feeds with a rare error, and a daily report.
func (f *fleet) poll(ctx context.Context) {
	var workers []*goclient.Worker
	for n := range pollerWorkers {
		w, err := goclient.Start(ctx, goclient.Options{
			Servers: f.options.Servers, Token: f.options.Token, Group: pollerGroup, DrainTimeout: time.Second,
			InstanceID: fmt.Sprint(pollerGroup, "-", n+1), FarewellTimeout: time.Second,
			Handlers: map[string]goclient.Handler{
				"feed-{0..5}":  goclient.Step(goclient.StepOptions{Every: 10 * time.Second}, fetchPage),
				"daily-report": goclient.Step(goclient.StepOptions{Every: 24 * time.Hour}, fetchPage),
			},
		})
		if err != nil {
			f.reportOutage(ctx, err)
			break
		}
		workers = append(workers, w)
	}
	for _, w := range workers {
		<-w.Done()
	}
}

// fetchPage fails once on every tenth page.
func fetchPage(ctx context.Context, share *goclient.Share, page int) (int, error) {
	index, _ := strconv.Atoi(share.Index) // the report has none
	pause(ctx, time.Duration(1+(page+index)%7)*40*time.Millisecond)
	if (page+index)%10 == 5 {
		return page, cmp.Or(share.Save(page+1), errors.New("the feed has answered 503"))
	}
	return page + 1, nil
}
