package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// Caller sends a request to any replica, and returns the answer's body. It is safe for concurrent use.
type Caller func(ctx context.Context, method, path string, body any) ([]byte, error)

// ErrConflict is wrapped in a Caller's error for the status 409.
var ErrConflict = errors.New("conflict")

type object = map[string]any

func (c Caller) call(ctx context.Context, method, path string, body, response any) error {
	text, err := c(ctx, method, path, body)
	if err == nil && response != nil && len(text) > 0 {
		err = json.Unmarshal(text, response)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

type claim struct {
	ID           string `json:"id"`
	Subscription string `json:"subscription"`
	FencingToken uint64 `json:"fencing_token"`
	Ready        bool   `json:"ready"`
}

type assignment struct {
	ID            string   `json:"id"`
	Subscriptions []string `json:"subscriptions"`
}

type heartbeatReply struct {
	Status        string       `json:"status"`
	NextHeartbeat float64      `json:"next_heartbeat_seconds"`
	Claims        []claim      `json:"claims"`
	Assignments   []assignment `json:"assignments"`
	Directives    []struct {
		Type string `json:"type"`
	} `json:"directives"`
}

// heartbeatTimeout reads the service's setting from the answer to a worker's first heartbeat.
func (c Caller) heartbeatTimeout(ctx context.Context, group, id string) (time.Duration, error) {
	var reply struct {
		Seconds float64 `json:"heartbeat_timeout_seconds"`
	}
	err := c.call(ctx, http.MethodPost, "/v1/heartbeats", object{"group": group, "instance_id": id}, &reply)
	return time.Duration(reply.Seconds * float64(time.Second)), err
}

type orphan struct {
	Subscription string `json:"subscription"`
	InstanceID   string `json:"instance_id"`
}

func (c Caller) claimable(ctx context.Context, group string) ([]orphan, error) {
	var list struct {
		Items []orphan `json:"items"`
	}
	query := url.Values{"group": {group}, "state": {"open"}, "claimable": {"true"}}
	err := c.call(ctx, http.MethodGet, "/v1/orphans?"+query.Encode(), nil, &list)
	return list.Items, err
}

// health returns a group's state, or "" if the service does not report one.
func (c Caller) health(ctx context.Context, group string) string {
	var response struct {
		Health struct {
			State string `json:"state"`
		} `json:"health"`
	}
	_ = c.call(ctx, http.MethodGet, "/v1/groups/"+group, nil, &response) // the workers report an unreachable service
	return response.Health.State
}
