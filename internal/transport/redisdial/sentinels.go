package redisdial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	sentinelPort = "26379"
	// stragglers is how long the vote waits for a majority after a Sentinel has responded.
	stragglers = 200 * time.Millisecond
)

// Sentinels queries all Sentinels of a URL. The Redis library uses only one, and misses a failover while that one does
// not respond.
type Sentinels struct {
	master string
	// clients has a client for each Sentinel, by its address.
	clients map[string]*redis.SentinelClient
}

// Sentinels returns clients for the server's Sentinels, or nil if it does not use Sentinel.
func (s *Server) Sentinels() *Sentinels {
	if s.mode != modeSentinel {
		return nil
	}
	all := &Sentinels{master: s.URL.Query.Get("master"), clients: map[string]*redis.SentinelClient{}}
	for _, address := range s.URL.Addresses(sentinelPort) {
		o := s.clientOptions(1).Simple()
		o.Addr = address
		o.DB = 0
		o.CredentialsProvider = s.sentinelCredentials
		all.clients[address] = redis.NewSentinelClient(o)
	}
	return all
}

func (s *Server) sentinelCredentials() (user, password string) {
	query := s.options.WithCredentials(s.URL).Query
	return query.Get("sentinel_username"), query.Get("sentinel_password")
}

// Master returns the master's address according to the majority of the Sentinels.
func (s *Sentinels) Master(ctx context.Context) (address string, err error) {
	winner, err := s.poll(ctx)
	return winner.master, err
}

// vote is one Sentinel's response: its own address, and that of the master.
type vote struct {
	sentinel, master string
	err              error
}

func (s *Sentinels) poll(ctx context.Context) (vote, error) {
	answers := make(chan vote, len(s.clients))
	for address, client := range s.clients {
		go func() {
			named, err := client.GetMasterAddrByName(ctx, s.master).Result()
			response := vote{sentinel: address, err: err}
			if len(named) == 2 {
				response.master = net.JoinHostPort(named[0], named[1])
			}
			answers <- response
		}()
	}
	return countVotes(ctx, answers, len(s.clients))
}

// countVotes returns a vote for the master that most Sentinels name. After a timeout, the votes so far decide.
func countVotes(ctx context.Context, answers <-chan vote, voters int) (winner vote, err error) {
	votes := map[string]int{}
	var late <-chan time.Time
	for left := voters; left > 0 && votes[winner.master] <= voters/2; left-- {
		select {
		case <-ctx.Done(): // the library respects only deadlines, and not cancellation
			if winner.master != "" {
				return winner, nil
			}
			return vote{}, fmt.Errorf("ask the sentinels: %w", context.Cause(ctx))
		case <-late:
			return winner, nil
		case response := <-answers:
			err = errors.Join(err, response.err)
			if response.master == "" {
				continue
			}
			votes[response.master]++
			if votes[response.master] > votes[winner.master] {
				winner = response
			}
			late = time.After(stragglers)
		}
	}
	if winner.master == "" {
		return winner, fmt.Errorf("ask the sentinels: %w", err)
	}
	return winner, nil
}

// Close implements io.Closer.
func (s *Sentinels) Close() (err error) {
	for _, client := range s.clients {
		err = errors.Join(err, client.Close())
	}
	return err
}
