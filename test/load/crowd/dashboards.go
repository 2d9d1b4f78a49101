package crowd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Dashboards are people with the overview open, each in a browser of its own.
type Dashboards struct {
	cancel context.CancelFunc
	all    sync.WaitGroup
	errs   chan error

	fetched, unchanged atomic.Int64
}

// Open opens n dashboards and returns once all their streams are there.
func Open(ctx context.Context, address string, n int) (*Dashboards, error) {
	ctx, cancel := context.WithCancel(ctx)
	d := &Dashboards{cancel: cancel, errs: make(chan error, n)}
	ready := make(chan error, n)
	for range n {
		d.all.Go(func() {
			if err := d.watch(ctx, address, ready); err != nil && ctx.Err() == nil {
				d.errs <- err
			}
		})
	}
	for range n {
		if err := <-ready; err != nil {
			return nil, errors.Join(err, d.Close())
		}
	}
	return d, nil
}

// Close closes them, and tells what went wrong with one of them meanwhile.
func (d *Dashboards) Close() error {
	d.cancel()
	d.all.Wait()
	select {
	case err := <-d.errs:
		return err
	default:
		return nil
	}
}

// Fetched counts the pages that were fetched, and those of them that had not changed.
func (d *Dashboards) Fetched() (pages, unchanged int64) { return d.fetched.Load(), d.unchanged.Load() }

// dial connects, and cuts the connection off when ctx ends.
func dial(ctx context.Context, address string) (net.Conn, func(), error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	return conn, func() { stop(); _ = conn.Close() }, nil
}

// watch is one dashboard: a stream of invalidations, and a connection on which the page is fetched.
func (d *Dashboards) watch(ctx context.Context, address string, ready chan<- error) error {
	stream, closeStream, err := dial(ctx, address)
	if err != nil {
		ready <- err
		return err
	}
	defer closeStream()
	_, err = fmt.Fprintf(stream, "GET /live HTTP/1.1\r\nHost: %s\r\nAccept: text/event-stream\r\n\r\n", address)
	ready <- err
	if err != nil {
		return err
	}
	tab := &tab{dashboards: d, address: address, wake: make(chan struct{}, 1)}
	var fetching sync.WaitGroup
	var failed error
	fetching.Go(func() { failed = tab.fetch(ctx) })
	err = tab.listen(bufio.NewReaderSize(stream, 1024))
	closeStream()
	if ctx.Err() == nil {
		return err
	}
	fetching.Wait()
	return failed
}

// tab is the state of one dashboard.
type tab struct {
	dashboards *Dashboards
	address    string
	etag       string
	wake       chan struct{}
}

// listen notes that something changed.
func (t *tab) listen(r *bufio.Reader) error {
	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		if !bytes.Contains(line, []byte(`{"scope":"`)) {
			continue
		}
		select {
		case t.wake <- struct{}{}:
		default:
		}
	}
}

// throttle is what the page's script keeps between two fetches.
const throttle = time.Second

// fetch fetches the page after a change, at most once a second.
func (t *tab) fetch(ctx context.Context) error {
	conn, closeConn, err := dial(ctx, t.address)
	if err != nil {
		return err
	}
	defer closeConn()
	answers := bufio.NewReaderSize(conn, 4096)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.wake:
		}
		pause := time.After(throttle)
		if err := t.get(conn, answers); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-pause:
		}
	}
}

func (t *tab) get(conn net.Conn, answers *bufio.Reader) error {
	const request = "GET / HTTP/1.1\r\nHost: %s\r\nX-Live: 1\r\nAccept-Encoding: gzip\r\nIf-None-Match: %s\r\n\r\n"
	if _, err := fmt.Fprintf(conn, request, t.address, t.etag); err != nil {
		return err
	}
	status, etag, err := skipAnswer(answers)
	if err != nil {
		return err
	}
	t.dashboards.fetched.Add(1)
	switch status {
	case http.StatusNotModified:
		t.dashboards.unchanged.Add(1)
	case http.StatusOK:
		t.etag = etag
	default:
		return fmt.Errorf("GET /: %d", status)
	}
	return nil
}

// skipAnswer reads an answer without keeping its body.
func skipAnswer(r *bufio.Reader) (status int, etag string, err error) {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return 0, "", err
	}
	if len(line) < 12 {
		return 0, "", io.ErrUnexpectedEOF
	}
	if status, err = strconv.Atoi(string(line[9:12])); err != nil {
		return 0, "", err
	}
	length := 0
	for {
		if line, err = r.ReadSlice('\n'); err != nil {
			return 0, "", err
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			break
		}
		name, value, _ := bytes.Cut(line, []byte(": "))
		switch {
		case bytes.EqualFold(name, []byte("Etag")):
			etag = string(value)
		case bytes.EqualFold(name, []byte("Content-Length")):
			if length, err = strconv.Atoi(string(value)); err != nil {
				return 0, "", err
			}
		}
	}
	if status == http.StatusNotModified {
		length = 0
	}
	_, err = r.Discard(length)
	return status, etag, err
}

// Page fetches a page, and says how long that took and how many bytes were sent.
func Page(ctx context.Context, address, path string) (took time.Duration, size int64, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		return 0, 0, err
	}
	r.Header.Set("Accept-Encoding", "gzip")
	began := time.Now()
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, 0, err
	}
	defer answer.Body.Close()
	size, err = io.Copy(io.Discard, answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s", path, answer.Status)
	}
	return time.Since(began), size, err
}
