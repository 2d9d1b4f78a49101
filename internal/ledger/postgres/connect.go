package postgres

import (
	"context"
	"net"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// beforeConnect prepares one new connection.
func (d *Database) beforeConnect(_ context.Context, c *pgx.ConnConfig) error {
	// The URL and its certificate files are read anew. While one is being replaced, the first settings stay in use.
	if now, err := d.opts.config(); err == nil {
		c.User = now.ConnConfig.User
		c.Password = now.ConnConfig.Password
		if slices.Equal(hosts(&c.Config), hosts(&now.ConnConfig.Config)) {
			setTargets(&c.Config, targets(&now.ConnConfig.Config))
		}
	}
	d.preferLastHost(&c.Config)
	return nil
}

// preferLastHost makes a connection try the host first that worked last. After a failover, the URL's first host may
// drop packets, and waiting for it would take a whole lease.
func (d *Database) preferLastHost(c *pgconn.Config) {
	var preferred, others []*pgconn.FallbackConfig
	for _, target := range targets(c) {
		if last := d.lastHost.Load(); last != nil && *last == hostOf(target) {
			preferred = append(preferred, target)
		} else {
			others = append(others, target)
		}
	}
	setTargets(c, slices.Concat(preferred, others))

	nameOf := map[string]string{}
	lookup := c.LookupFunc
	c.LookupFunc = func(ctx context.Context, name string) ([]string, error) {
		addresses, err := lookup(ctx, name)
		for _, address := range addresses {
			nameOf[address] = name
		}
		return addresses, err
	}
	c.AfterConnect = func(_ context.Context, conn *pgconn.PgConn) error {
		if address, port, err := net.SplitHostPort(conn.Conn().RemoteAddr().String()); err == nil {
			d.lastHost.Store(new(net.JoinHostPort(nameOf[address], port)))
		}
		if tcp, is := conn.Conn().LocalAddr().(*net.TCPAddr); is {
			d.local.Store(tcp)
		}
		return nil
	}
}

// targets returns the hosts in the order in which they are tried. With sslmode=prefer, each has two entries.
func targets(c *pgconn.Config) []*pgconn.FallbackConfig {
	first := &pgconn.FallbackConfig{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}
	return append([]*pgconn.FallbackConfig{first}, c.Fallbacks...)
}

func setTargets(c *pgconn.Config, all []*pgconn.FallbackConfig) {
	c.Host = all[0].Host
	c.Port = all[0].Port
	c.TLSConfig = all[0].TLSConfig
	c.Fallbacks = all[1:]
}

func hostOf(target *pgconn.FallbackConfig) string {
	return net.JoinHostPort(target.Host, strconv.Itoa(int(target.Port)))
}

// hosts returns each host once, with its port.
func hosts(c *pgconn.Config) (all []string) {
	for _, target := range targets(c) {
		all = append(all, hostOf(target))
	}
	return slices.Compact(all)
}
