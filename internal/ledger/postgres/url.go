package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// scheme takes the forms of JDBC and SQLAlchemy too, because teams copy the URL from their applications.
var scheme = regexp.MustCompile(`^(jdbc:)?postgres(ql)?(\+\w+)?://`)

var errForm = errors.New("is not of the form postgres://user:password@host:5432/database; " +
	"percent-encode characters such as @, / and % in the password")

// parse returns no error that quotes the URL, of which any part may be a password.
func parse(url string) (*pgxpool.Config, error) {
	url = strings.TrimSpace(strings.TrimPrefix(url, "\ufeff"))
	if !scheme.MatchString(url) {
		return nil, errForm
	}
	config, err := pgxpool.ParseConfig(scheme.ReplaceAllString(url, "postgres://"))
	if err != nil {
		if _, reason, is := strings.Cut(err.Error(), "`: failed to configure TLS "); is {
			return nil, fmt.Errorf("has unusable TLS parameters %s", reason)
		}
		return nil, errForm
	}
	c := config.ConnConfig
	if strings.Contains(c.Database+strings.Join(hosts(&c.Config), ""), "@") {
		return nil, errForm
	}
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 2*time.Second)
	if c.ValidateConnect == nil {
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	if c.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement { // PgBouncer before 1.21 loses named statements
		c.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	config.MaxConns = maxConnections
	return config, nil
}

func hosts(c *pgconn.Config) []string {
	all := []string{net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))}
	for _, f := range c.Fallbacks {
		all = append(all, net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port))))
	}
	return slices.Compact(all)
}

// Describe returns a URL without its password and parameters, or what is wrong with it.
func Describe(url string) (string, error) {
	config, err := parse(url)
	if err != nil {
		return "", err
	}
	c := config.ConnConfig
	return fmt.Sprintf("postgres://%s@%s/%s", c.User, strings.Join(hosts(&c.Config), ","), c.Database), nil
}
