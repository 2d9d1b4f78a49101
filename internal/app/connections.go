package app

import (
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tidwall/btree"
)

// connTracker tracks a server's connections, to find the one that has been idle longest. A request only records its
// time, without a lock, and the order is corrected when it is needed. The zero value is ready for use.
type connTracker struct {
	// byConn maps a net.Conn to its *connection.
	byConn sync.Map

	mu    sync.Mutex
	count int
	// queue has every idle connection, ordered by the time at which it was queued. Some may have become active since.
	queue btree.Map[int64, *connection]
}

type connection struct {
	net.Conn

	// waitingSince is the uptime at which the connection became idle, or 0 while it handles a request.
	waitingSince atomic.Int64
	// key is its key in the queue, or 0. It is written under the lock.
	key atomic.Int64
}

var processStart = time.Now() //nolint:gochecknoglobals // the zero of a monotonic clock

func uptime() int64 { return int64(time.Since(processStart)) + 1 }

// add registers a new connection, and returns the number of open ones.
func (s *connTracker) add(conn net.Conn) (open int) {
	c := &connection{Conn: conn}
	c.waitingSince.Store(uptime())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byConn.Store(conn, c)
	s.count++
	s.enqueue(c)
	return s.count
}

func (s *connTracker) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

// changed records a connection's new state. It is called from http.Server.ConnState.
func (s *connTracker) changed(conn net.Conn, state http.ConnState) {
	value, _ := s.byConn.Load(conn)
	c, open := value.(*connection)
	switch {
	case !open, state == http.StateNew:
	case state == http.StateActive:
		c.waitingSince.Store(0)
	case state == http.StateHijacked: // a lifeline can be closed at any time, because its worker does not depend on it
		s.mu.Lock()
		defer s.mu.Unlock()
		s.queue.Delete(c.key.Swap(0))
		c.waitingSince.Store(uptime() - int64(idleAfter))
		s.enqueue(c)
	case state == http.StateIdle:
		c.waitingSince.Store(uptime())
		if c.key.Load() == 0 {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.enqueue(c)
		}
	default:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.remove(c)
	}
}

// closeIdle closes the connections that have been idle for at least the given time, oldest first, until fewer than
// limit are open.
func (s *connTracker) closeIdle(limit int, least time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.count >= limit {
		key, c, found := s.queue.Min()
		if !found || least > 0 && time.Duration(uptime()-key) < least {
			return
		}
		if since := c.waitingSince.Load(); since == 0 || since > key {
			s.queue.Delete(c.key.Swap(0))
			s.enqueue(c)
			continue
		}
		s.remove(c)
		conn := c.Conn
		if secure, is := conn.(*tls.Conn); is { // tls.Conn.Close would write an alert, which could block
			conn = secure.NetConn()
		}
		_ = conn.Close() // its server goroutine notices, and ends
	}
}

// enqueue queues an open connection that waits, unless it is queued already.
func (s *connTracker) enqueue(c *connection) {
	key := c.waitingSince.Load()
	if _, open := s.byConn.Load(c.Conn); !open || key == 0 || c.key.Load() != 0 {
		return
	}
	for _, taken := s.queue.Get(key); taken; _, taken = s.queue.Get(key) {
		key++
	}
	c.key.Store(key)
	s.queue.Set(key, c)
}

func (s *connTracker) remove(c *connection) {
	if _, open := s.byConn.LoadAndDelete(c.Conn); open {
		s.count--
		s.queue.Delete(c.key.Swap(0))
	}
}
