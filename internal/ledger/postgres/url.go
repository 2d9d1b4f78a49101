package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// scheme matches the URL's scheme. It accepts the forms of JDBC and SQLAlchemy too, because teams copy the URL from
// their applications.
var scheme = regexp.MustCompile(`^(jdbc:)?postgres(ql)?(\+\w+)?://`)

// sslAsMode matches asyncpg's spelling of sslmode. userWithAt matches a user name such as Cloud SQL's sa@project.iam.
var (
	sslAsMode  = regexp.MustCompile(`([?&])ssl=(disable|allow|prefer|require|verify-ca|verify-full)\b`)
	userWithAt = regexp.MustCompile(`([?&]user=[\w.+-]+)@([\w.-]+(&|$))`)
)

var errForm = errors.New("is not of the form postgres://user:password@host:5432/database; " +
	"percent-encode characters such as @, / and % in the password")

// ignored are parameters of other clients that PostgreSQL would refuse. unsupported are those that secure or direct a
// connection, and so must not be dropped in silence.
const (
	ignored = `keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout
		fallback_application_name gssencmode sslcompression load_balance_hosts
		currentSchema tcpKeepAlive prepareThreshold ApplicationName targetServerType loadBalanceHosts socketTimeout
		connectTimeout loginTimeout reWriteBatchedInserts
		schema pgbouncer connection_limit pool_timeout socket_timeout prepared_statement_cache_size`
	unsupported = `ssl hostaddr sslcrl sslcrldir requirepeer ssl_min_protocol_version
		ssl_max_protocol_version`
)

// parse parses a connection URL. Its errors never quote the URL, because any part of a malformed one may be the
// password.
func parse(url string) (*pgxpool.Config, error) {
	url = strings.TrimSpace(plaintext.Decode(url))
	if !scheme.MatchString(url) {
		return nil, errForm
	}
	rest := scheme.ReplaceAllString(url, "")
	rest = sslAsMode.ReplaceAllString(rest, "${1}sslmode=$2")
	rest = userWithAt.ReplaceAllString(rest, "${1}%40$2")
	if at := strings.LastIndex(rest, "@"); at >= 0 && strings.ContainsAny(rest[:at], "@/?#") {
		return nil, errForm
	}
	config, err := pgxpool.ParseConfig("postgres://" + rest)
	if err != nil {
		if _, reason, is := strings.Cut(err.Error(), "`: failed to configure TLS "); is {
			return nil, fmt.Errorf("has unusable TLS parameters %s", reason)
		}
		return nil, errForm
	}
	c := config.ConnConfig
	for name, value := range c.RuntimeParams {
		if slices.Contains(strings.Fields(unsupported), name) || name == "gssencmode" && value == "require" {
			return nil, fmt.Errorf("has the parameter %s, which is not supported; for TLS, use sslmode", name)
		} else if slices.Contains(strings.Fields(ignored), name) {
			delete(c.RuntimeParams, name)
		}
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

// Describe returns a URL without its password and parameters, or what is wrong with it.
func Describe(url string) (string, error) {
	config, err := parse(url)
	if err != nil {
		return "", err
	}
	c := config.ConnConfig
	return fmt.Sprintf("postgres://%s@%s/%s", c.User, strings.Join(hosts(&c.Config), ","), c.Database), nil
}
