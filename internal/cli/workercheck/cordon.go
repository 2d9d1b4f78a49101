package workercheck

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// cordon moves all of the program's work to another worker. The program must stay, and later take work again.
func (s *scene) cordon(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	me := s.first
	other := object{"group": me.Group, "instance_id": "check-other", "incarnation": "1", "can_serve": me.CanServe}
	stop := s.keepBeating(ctx, other)
	defer stop()
	path := "/v1/peers/" + url.PathEscape(me.InstanceID) + "/cordon?group=" + url.QueryEscape(me.Group)
	s.call(ctx, http.MethodPut, path, nil)
	isMine := func(x item) bool { return x.Owner == me.InstanceID }
	handedOver := func() bool { return !slices.ContainsFunc(s.placements(ctx, me.Group), isMine) }
	if err := s.await(ctx, drainWithin, handedOver); err != nil {
		return fmt.Errorf("it did not stop its work when serve was empty: %w", err)
	}
	if _, err := s.awaitMessage(ctx, time.Now(), Timeout, isBeat); err != nil {
		return fmt.Errorf("it sent no heartbeat after an empty list: %w", err)
	}
	s.call(ctx, http.MethodDelete, path, nil)
	stop()
	s.post(ctx, "/v1/shutdowns", object{
		"group": me.Group, "instance_id": "check-other", "incarnation": "1", "intent": "graceful", "finished": true,
	})
	if _, err := s.awaitPhase(ctx, me.Group, "", "serving", startWithin); err != nil {
		return fmt.Errorf("it took no work after an empty list: %w. An empty serve is no request to leave", err)
	}
	return nil
}
