package workercheck

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

type object = map[string]any

// service calls the service directly, bypassing the proxy.
type service struct {
	url    string
	client *http.Client
}

// reply has the fields that the stories read from any response.
type reply struct {
	Ready      bool   `json:"ready"`
	State      string `json:"state"`
	WhenCutOff string `json:"when_cut_off"`
	Epoch      int64  `json:"epoch"`
	Revision   int64  `json:"revision"`
	Serve      []item `json:"serve"`
	Items      []item `json:"items"`
}

type item struct {
	Subscription string `json:"subscription"`
	Phase        string `json:"phase"`
	Token        int64  `json:"fencing_token"`
	Owner        string `json:"owner"`
}

// call sends a request to the service. It returns an empty reply if that fails.
func (s service) call(ctx context.Context, method, path string, body object) (response reply) {
	var content io.Reader
	if body != nil {
		text, _ := json.Marshal(body) // strings and numbers only
		content = bytes.NewReader(text)
	}
	req, err := http.NewRequestWithContext(ctx, method, s.url+path, content)
	if err != nil {
		return response
	}
	req.Header.Set("Content-Type", "application/json")
	if resp, err := s.client.Do(req); err == nil {
		defer resp.Body.Close()
		_ = json.NewDecoder(resp.Body).Decode(&response)
	}
	return response
}

func (s service) post(ctx context.Context, path string, body object) reply {
	return s.call(ctx, http.MethodPost, path, body)
}

func workloadPath(group string) string { return "/v1/workloads/" + url.PathEscape(group) }

// declare declares the subscriptions that a heartbeat offers.
func (s service) declare(ctx context.Context, offer *message, whenCutOff string) {
	closed, _ := ranges.Split(offer.CanServe)
	s.call(ctx, http.MethodPut, workloadPath(offer.Group),
		object{"subscriptions": append([]string{}, closed...), "when_cut_off": whenCutOff})
}

func subscriptionPath(group, sub string) string {
	return workloadPath(group) + "/subscriptions/" + url.PathEscape(sub)
}

func (s service) placements(ctx context.Context, group string) []item {
	return s.call(ctx, http.MethodGet, workloadPath(group)+"/subscriptions?limit=1000", nil).Items
}

func (s service) pause(ctx context.Context, group, sub string) {
	s.post(ctx, subscriptionPath(group, sub)+"/pause", object{"reason": "worker-check"})
}

func (s service) turnedStale(ctx context.Context) bool {
	return len(s.call(ctx, http.MethodGet, "/v1/events?type=peer.stale", nil).Items) > 0
}

func electionPath(candidacy *message, verb string) string {
	return "/v1/elections/" + url.PathEscape(candidacy.election) + verb + "?group=" + url.QueryEscape(candidacy.Group)
}

func (s service) election(ctx context.Context, candidacy *message) reply {
	return s.call(ctx, http.MethodGet, electionPath(candidacy, ""), nil)
}
