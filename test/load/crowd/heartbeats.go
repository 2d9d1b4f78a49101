package crowd

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const connections = 64

// Requests are n heartbeats of different peers, as bytes on the wire: making them must cost the run nothing.
func Requests(address string, n int) [][]byte {
	return RequestsWith(address, n, []string{"order-projection", "inventory-sync", "billing-export"})
}

// RequestsWith is like Requests, for workers with other subscriptions.
func RequestsWith(address string, n int, subscriptions []string) [][]byte {
	names := `"` + strings.Join(subscriptions, `","`) + `"`
	all := make([][]byte, n)
	for i := range all {
		body := fmt.Sprintf(`{"instance_id":"worker-%05d","group":"orders","subscriptions":[%s],`+
			`"timestamp":"2026-07-27T12:00:00.123456+00:00","in_flight_count":5,"is_leader":false,"load_factor":0.75}`,
			i, names)
		all[i] = fmt.Appendf(nil,
			"POST /v1/heartbeats HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			address, len(body), body)
	}
	return all
}

// Saturate sends requests over keep-alive connections, one after another on each, for a while, and returns how many a
// second were answered with 200. It is as light as can be: it shares the processors with what it measures.
func Saturate(ctx context.Context, address string, all [][]byte, during time.Duration) (float64, error) {
	g, ctx := errgroup.WithContext(ctx)
	var answered atomic.Int64
	began := time.Now()
	end := began.Add(during)
	for c := range connections {
		g.Go(func() error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			answers := bufio.NewReaderSize(conn, 4096)
			n := int64(0)
			for i := c; time.Now().Before(end); i += connections {
				if _, err := conn.Write(all[i%len(all)]); err != nil {
					return err
				}
				if err := readAnswer(answers); err != nil {
					return err
				}
				n++
			}
			answered.Add(n)
			return conn.Close()
		})
	}
	if err := g.Wait(); err != nil {
		return 0, err
	}
	return float64(answered.Load()) / time.Since(began).Seconds(), nil
}

// readAnswer reads one answer of known length and wants it to be a 200.
func readAnswer(r *bufio.Reader) error {
	status, err := r.ReadSlice('\n')
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(status, []byte("HTTP/1.1 200 ")) {
		return fmt.Errorf("answer: %s", bytes.TrimSpace(status))
	}
	length := -1
	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			break
		}
		if name, value, _ := bytes.Cut(line, []byte(": ")); bytes.EqualFold(name, []byte("Content-Length")) {
			if length, err = strconv.Atoi(string(value)); err != nil {
				return err
			}
		}
	}
	if length < 0 {
		return io.ErrUnexpectedEOF
	}
	_, err = r.Discard(length)
	return err
}

// Announce makes n peers known, those of Requests.
func Announce(ctx context.Context, address string, n int) error {
	const batch = 1000
	for first := 0; first < n; first += batch {
		var body bytes.Buffer
		body.WriteString(`{"heartbeats":[`)
		for i := first; i < min(first+batch, n); i++ {
			if i > first {
				body.WriteByte(',')
			}
			fmt.Fprintf(&body,
				`{"instance_id":"worker-%05d","group":"orders","subscriptions":["order-projection","inventory-sync","billing-export"],`+
					`"labels":{"version":"1.%d","zone":"eu-%d"}}`, i, i%2, i%3)
		}
		body.WriteString(`]}`)
		if err := post(ctx, address, "/v1/heartbeats/batch", &body); err != nil {
			return err
		}
	}
	return nil
}

func post(ctx context.Context, address, path string, body io.Reader) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+path, body)
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("POST %s: %s %.200s", path, answer.Status, text)
	}
	return err
}

// Beat sends so many of the requests a second, evenly, until ctx ends.
func Beat(ctx context.Context, address string, all [][]byte, perSecond int) error {
	const every = 5 * time.Millisecond
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // nothing more is asked of it
	answers := bufio.NewReaderSize(conn, 64<<10)
	tick := time.NewTicker(every)
	defer tick.Stop()
	began := time.Now()
	sent := 0
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		due := int(time.Since(began).Seconds() * float64(perSecond))
		var burst []byte
		n := 0
		for ; sent < due && n < 200; sent++ {
			burst = append(burst, all[sent%len(all)]...)
			n++
		}
		if _, err := conn.Write(burst); err != nil {
			return err
		}
		for range n {
			if err := readAnswer(answers); err != nil {
				return err
			}
		}
	}
}
