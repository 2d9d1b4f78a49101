package crowd

import (
	"bufio"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"
)

// Worker follows the service's lists with one held heartbeat at a time. It sends what package client sends, but its
// subscriptions start and stop at once.
type Worker struct {
	Address, ID, Version string
	// CanServe is a range of subscriptions.
	CanServe string
	Tally    *Tally
	// Answered counts the answers to the requests of all workers that share it.
	Answered *atomic.Int64
	// Lifeline makes it open one, if the service asks for that.
	Lifeline bool
	// Failing, if set and true, makes every subscription fail at once.
	Failing *atomic.Bool
}

type identity struct {
	Group       string `json:"group"`
	InstanceID  string `json:"instance_id"`
	Incarnation string `json:"incarnation"`
}

type heartbeat struct {
	identity
	CanServe      []string          `json:"can_serve"`
	Cannot        map[string]string `json:"cannot"`
	Capacity      int               `json:"capacity"`
	Follows       int64             `json:"follows"`
	Labels        map[string]string `json:"labels"`
	Pending       []string          `json:"pending"`
	Subscriptions []string          `json:"subscriptions"`
	Timestamp     time.Time         `json:"timestamp"`
	Work          struct{}          `json:"work"`
}

type shutdown struct {
	identity
	Intent   string `json:"intent"`
	Finished bool   `json:"finished,omitzero"`
}

type lifeline struct {
	identity
	LocalIP   net.IP `json:"local_ip"`
	LocalPort int    `json:"local_port"`
}

type reply struct {
	Status   string `json:"status"`
	ETag     string `json:"etag"`
	Lifeline bool   `json:"lifeline"`
	Revision int64  `json:"revision"`
	Serve    *[]struct {
		Subscription string `json:"subscription"`
	} `json:"serve"`
}

func (w *Worker) identity() identity { return identity{"orders", w.ID, "process-of-" + w.ID} }

// Run returns once the worker has drained, or ctx has ended. It retries nothing.
func (w *Worker) Run(ctx context.Context) error {
	ctx, closeLifeline := context.WithCancel(ctx)
	defer closeLifeline()
	l, err := connect(ctx, w.Address)
	if err != nil {
		return err
	}
	defer l.close()
	hb := heartbeat{
		identity: w.identity(), CanServe: []string{w.CanServe}, Labels: map[string]string{"version": w.Version},
	}
	for seen := ""; ; {
		var r reply
		hb.Timestamp = time.Now().UTC()
		if err := l.post("/v1/heartbeats/held?seen="+seen, &hb, &r); err != nil {
			return err
		}
		w.Answered.Add(1)
		if seen == "" && r.Lifeline && w.Lifeline {
			if err := w.openLifeline(ctx); err != nil {
				return err
			}
		}
		seen = r.ETag
		w.follow(&hb, &r)
		if r.Status == "draining" && len(hb.Subscriptions) == 0 {
			return w.announce(l, true)
		}
	}
}

func (w *Worker) openLifeline(ctx context.Context) error {
	l, err := connect(ctx, w.Address)
	if err != nil {
		return err
	}
	local, _ := l.LocalAddr().(*net.TCPAddr)
	return l.post("/v1/lifelines", lifeline{w.identity(), local.IP, local.Port}, new(struct{}))
}

func (w *Worker) follow(hb *heartbeat, r *reply) {
	if r.Serve == nil {
		return
	}
	listed := make([]string, len(*r.Serve))
	for i, grant := range *r.Serve {
		listed[i] = grant.Subscription
	}
	slices.Sort(listed)
	hb.Cannot = nil
	if w.Failing != nil && w.Failing.Load() {
		hb.Cannot = map[string]string{}
		for _, name := range listed {
			hb.Cannot[name] = "the database is away"
		}
		listed = nil
	}
	for _, name := range hb.Subscriptions {
		if _, kept := slices.BinarySearch(listed, name); !kept {
			w.Tally.Stop(name)
		}
	}
	for _, name := range listed {
		if _, runs := slices.BinarySearch(hb.Subscriptions, name); !runs {
			w.Tally.Start(name)
		}
	}
	hb.Subscriptions = listed
	hb.Follows = r.Revision
}

// Leave announces the worker's shutdown, on a connection of its own.
func (w *Worker) Leave(ctx context.Context) error {
	l, err := connect(ctx, w.Address)
	if err != nil {
		return err
	}
	defer l.close()
	return w.announce(l, false)
}

func (w *Worker) announce(l *link, finished bool) error {
	defer w.Answered.Add(1)
	return l.post("/v1/shutdowns", shutdown{w.identity(), "graceful", finished}, new(struct{}))
}

// link is a connection without the two goroutines that http.Transport would add to it.
type link struct {
	net.Conn
	answers *bufio.Reader
	unwatch func() bool
}

func connect(ctx context.Context, address string) (*link, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &link{conn, bufio.NewReader(conn), context.AfterFunc(ctx, func() { _ = conn.Close() })}, nil
}

func (l *link) close() {
	l.unwatch()
	_ = l.Close()
}

func (l *link) post(path string, body, into any) error {
	const head = "POST %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: crowd\r\nAccept-Encoding: gzip\r\n" +
		"Coordsvc-Keep-Alive: true\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(l, head, path, l.RemoteAddr(), len(text), text); err != nil {
		return err
	}
	answer, err := http.ReadResponse(l.answers, nil)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err = io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if answer.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("status %d: %s", answer.StatusCode, text)
	}
	return json.Unmarshal(text, into)
}
