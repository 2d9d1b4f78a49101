package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// operator is the demo's webhook receiver. It verifies the signature of every delivery, and prints it.
type operator struct {
	fleet  *fleet
	server *http.Server
	id     string

	mu     sync.Mutex
	verify *standardwebhooks.Webhook
	seen   map[string]bool
}

// listenOperator starts the receiver and registers it.
func listenOperator(ctx context.Context, f *fleet) (*operator, error) {
	listener, address, err := listenForWebhooks(ctx, f.options.ReceiveOn)
	if err != nil {
		return nil, fmt.Errorf("listen for webhooks: %w", err)
	}
	o := &operator{fleet: f, seen: map[string]bool{}}
	o.server = &http.Server{Handler: o, ReadHeaderTimeout: 5 * time.Second}
	go func() {
		if err := o.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			f.printf("the webhook receiver stopped: %v", err)
		}
	}()
	if err := o.register(ctx, "http://"+address+"/coordsvc"); err != nil {
		return nil, errors.Join(err, o.server.Close())
	}
	return o, nil
}

// listenForWebhooks listens on loopback. If the service runs on another machine, it listens on every address, because
// the host name that the service calls may resolve to any of them.
func listenForWebhooks(ctx context.Context, receiveOn string) (listener net.Listener, address string, err error) {
	listenOn := "127.0.0.1:0"
	if receiveOn != "" {
		_, port, err := net.SplitHostPort(receiveOn)
		if err != nil {
			return nil, "", err
		}
		listenOn = ":" + port
	}
	listener, err = new(net.ListenConfig).Listen(ctx, "tcp", listenOn)
	if err != nil {
		return nil, "", err
	}
	if receiveOn == "" {
		receiveOn = listener.Addr().String()
	}
	return listener, receiveOn, nil
}

func (o *operator) register(ctx context.Context, address string) error {
	var made struct {
		ID     string `json:"id"`
		Secret string `json:"secret"`
	}
	o.mu.Lock() // deliveries wait until the signing secret is known
	defer o.mu.Unlock()
	err := o.fleet.client.call(ctx, http.MethodPost, "/v1/webhooks", object{
		"url": address, "description": "the demonstration's operator",
		"event_types": []string{"orphan.*", "group.*", "subscription.*", "peer.stale"},
	}, &made)
	if err != nil {
		return fmt.Errorf("register the webhook: %w", err)
	}
	verify, err := standardwebhooks.NewWebhook(made.Secret)
	if err != nil {
		return fmt.Errorf("read the webhook's secret: %w", err)
	}
	o.id = made.ID
	o.verify = verify
	return nil
}

// ServeHTTP receives one delivery.
func (o *operator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	if err != nil {
		http.Error(w, "cannot read the body", http.StatusBadRequest)
		return
	}
	o.mu.Lock()
	err = o.verify.Verify(body, r.Header)
	repeated := o.seen[r.Header.Get("Webhook-Id")]
	if err == nil {
		o.seen[r.Header.Get("Webhook-Id")] = true
	}
	o.mu.Unlock()
	if err != nil {
		o.fleet.printf("operator: refused a call whose signature is wrong: %v", err)
		http.Error(w, "the signature is wrong", http.StatusUnauthorized)
		return
	}
	w.WriteHeader(http.StatusNoContent)
	if !repeated {
		o.report(body)
	}
}

func (o *operator) report(body []byte) {
	var event struct {
		Type string `json:"type"`
		Data struct {
			Group        string   `json:"group"`
			InstanceID   string   `json:"instance_id"`
			Cause        string   `json:"cause"`
			Uncovered    []string `json:"uncovered"`
			Claimant     string   `json:"claimant"`
			Resolution   string   `json:"resolution"`
			Subscription string   `json:"subscription"`
			Peers        []string `json:"peers"`
		} `json:"data"`
	}
	if err := json.Unmarshal(body, &event); err != nil {
		o.fleet.printf("operator: cannot read an event: %v", err)
		return
	}
	d := event.Data
	if d.Group == podGroup && !strings.HasPrefix(event.Type, "subscription.") { // each of its drains has orphans
		return
	}
	parts := []string{event.Type}
	for _, p := range []struct{ name, text string }{
		{"", d.InstanceID},
		{"group ", onlyWithout(d.InstanceID, d.Group)},
		{"cause ", d.Cause},
		{"without a worker: ", strings.Join(d.Uncovered, ", ")},
		{"claimed by ", d.Claimant},
		{"ended as ", d.Resolution},
		{"", d.Subscription},
		{"running on ", strings.Join(d.Peers, ", ")},
	} {
		if p.text != "" {
			parts = append(parts, p.name+p.text)
		}
	}
	o.fleet.printf("operator: webhook, signature verified: %s", strings.Join(parts, " · "))
}

func onlyWithout(present, text string) string {
	if present != "" {
		return ""
	}
	return text
}

// close deletes the webhook, and stops the receiver. If that fails, it only prints a message, because the service
// disables a dead webhook by itself.
func (o *operator) close(ctx context.Context) {
	if err := o.fleet.client.call(ctx, http.MethodDelete, "/v1/webhooks/"+o.id, nil, nil); err != nil {
		o.fleet.printf("the operator's webhook stays registered: %v", err)
	}
	if err := o.server.Shutdown(ctx); err != nil {
		_ = o.server.Close() // also aborts deliveries in progress
	}
}
