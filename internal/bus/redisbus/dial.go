package redisbus

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

type server struct {
	*redisdial.Server

	options bus.Options
}

// New returns a bus that is not connected yet. See redisdial.Parse for the URL's syntax.
func New(o bus.Options) (*bus.ProbedBus, error) {
	o, err := o.WithDefaults()
	if err != nil {
		return nil, err
	}
	s := &server{options: o}
	if err := s.parseURL(); err != nil {
		return nil, err
	}
	return bus.NewProbedBus(o, "redis", s.URL, s.dial)
}

func (s *server) parseURL() (err error) {
	s.Server, err = redisdial.Parse(s.options.Access(), s.options.Logger)
	return err
}

func (s *server) client(ctx context.Context) (redis.UniversalClient, error) {
	return s.Client(ctx, 20+2*len(s.options.Bindings)) // each bound stream has two reads that block
}

func (s *server) dial(ctx context.Context) (bus.Conn, error) {
	client, err := s.client(ctx)
	if err != nil {
		return nil, s.Explain(err)
	}
	c := &conn{options: s.options, topics: s.options.Topics(), client: client, starts: map[string]string{}}
	c.channels = c.client.Subscribe(ctx)
	if err := bus.Await(ctx, func() error { return c.subscribe(ctx) }); err != nil {
		c.Close()
		return nil, s.Explain(err)
	}
	return c, nil
}
