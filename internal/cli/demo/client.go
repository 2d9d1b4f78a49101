package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

// client is the little that a worker needs to speak to the service.
type client struct {
	// servers are replicas, asked in turn.
	servers []string
	// token is the bearer token, "" for none.
	token string
	http  *http.Client
	asked atomic.Uint64
}

// statusError is an answer that is no success.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return fmt.Sprintf("answered %d: %s", e.status, e.text) }

type object = map[string]any

// call asks one replica, and the next where that one cannot be reached or says that it cannot help now.
func (c *client) call(ctx context.Context, method, path string, body, answer any) error {
	var payload []byte
	if body != nil {
		var err error
		if payload, err = json.Marshal(body); err != nil {
			return fmt.Errorf("%s %s: %w", method, path, err)
		}
	}
	first := c.asked.Add(1)
	var text []byte
	var err error
	for i := range uint64(len(c.servers)) {
		text, err = c.ask(ctx, method, c.servers[(first+i)%uint64(len(c.servers))]+path, payload)
		if !elsewhere(err) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	if answer == nil || len(text) == 0 {
		return nil
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// elsewhere says that the request was not carried out and may be by another replica.
func elsewhere(err error) bool {
	var status *statusError
	var op *net.OpError
	return errors.As(err, &status) && status.status == http.StatusServiceUnavailable ||
		errors.As(err, &op) && op.Op == "dial"
}

func (c *client) ask(ctx context.Context, method, address string, payload []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(payload))
	if err != nil {
		return nil, err
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if len(payload) > 0 {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 4<<20))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= 300 {
		return nil, &statusError{resp.StatusCode, string(text[:min(len(text), 300)])}
	}
	return text, nil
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
func (c *client) heartbeatTimeout(ctx context.Context, group, id string) (time.Duration, error) {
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

func (c *client) claimable(ctx context.Context, group string) ([]orphan, error) {
	var list struct {
		Items []orphan `json:"items"`
	}
	query := url.Values{"group": {group}, "state": {"open"}, "claimable": {"true"}}
	err := c.call(ctx, http.MethodGet, "/v1/orphans?"+query.Encode(), nil, &list)
	return list.Items, err
}
