//go:build load

package versus

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	consul "github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func numberOf(name string) int {
	worker, _ := strconv.Atoi(strings.TrimPrefix(name, "worker-")) // any other name is no worker's
	return worker
}

func nameOf(worker int) string { return "worker-" + strconv.Itoa(worker) }

func startCoordsvc(b *testing.B) watcher {
	b.Helper()
	address, pid := startService(b, "--heartbeat-timeout", timeout.String())
	w := overHTTP(address, pid)
	w.notices = func(ctx context.Context, notice func(int)) {
		if err := streamStaleWorkers(ctx, address, notice); ctx.Err() == nil {
			b.Error("the stream of events has ended:", err)
		}
	}
	return w
}

// serveBare is the yardstick: an HTTP server that reads each request, and does nothing with it.
func serveBare(address string) {
	answer := func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the client notices a failure
		_, _ = io.WriteString(w, "{}")
	}
	panic(http.ListenAndServe(address, http.HandlerFunc(answer))) //nolint:gosec // without even the cost of timeouts
}

func startBare(b *testing.B) watcher {
	b.Helper()
	address := loopback.ReserveAddr(b)
	return overHTTP(address, startServer(b, address, os.Args[0], "-work", bare, "-server", address))
}

func overHTTP(address string, pid int) watcher {
	send := func(ctx context.Context, transport *http.Transport, worker int) error {
		body := fmt.Sprintf(`{"group":"g","instance_id":%q,"subscriptions":["s%d"]}`, nameOf(worker), worker)
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/v1/heartbeats",
			strings.NewReader(body))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/json")
		answer, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, answer.Body)
		if answer.StatusCode != http.StatusOK {
			err = errors.New(answer.Status)
		}
		return errors.Join(err, answer.Body.Close())
	}
	registrar := &http.Transport{MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Second}
	return watcher{
		pid:      pid,
		register: func(ctx context.Context, worker int, _ time.Duration) error { return send(ctx, registrar, worker) },
		connect: func(ctx context.Context) (func(int) error, error) {
			transport := &http.Transport{}
			context.AfterFunc(ctx, transport.CloseIdleConnections)
			return func(worker int) error { return send(ctx, transport, worker) }, nil
		},
	}
}

func streamStaleWorkers(ctx context.Context, address string, notice func(worker int)) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/v1/events?type=peer.stale",
		http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Accept", "text/event-stream")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(answer.Body)
	for lines.Scan() {
		var event struct {
			Data struct {
				InstanceID string `json:"instance_id"`
			} `json:"data"`
		}
		if text, is := strings.CutPrefix(lines.Text(), "data:"); is && json.Unmarshal([]byte(text), &event) == nil {
			notice(numberOf(event.Data.InstanceID))
		}
	}
	return errors.Join(lines.Err(), answer.Body.Close())
}

// startEtcd gives each worker a lease with a key. Each connection renews leases in one stream, as etcd's client does.
func startEtcd(b *testing.B) watcher {
	b.Helper()
	server := engine.StartStore(b, "etcd", 1)
	config := etcd.Config{Endpoints: []string{server.Addr(1)}}
	shared, err := etcd.New(config)
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, shared.Close()) })
	return watcher{
		pid: server.PID(1),
		register: func(ctx context.Context, worker int, timeout time.Duration) error {
			_, err := etcd.RetryLeaseClient(shared).LeaseGrant(ctx,
				&etcdserverpb.LeaseGrantRequest{ID: int64(worker), TTL: int64(timeout.Seconds())})
			if err == nil {
				_, err = shared.Put(ctx, nameOf(worker), fmt.Sprint("s", worker), etcd.WithLease(etcd.LeaseID(worker)))
			}
			return err
		},
		connect: func(ctx context.Context) (func(int) error, error) {
			own, err := etcd.New(config)
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { _ = own.Close() }) // nothing more is asked of it
			stream, err := etcd.RetryLeaseClient(own).LeaseKeepAlive(ctx)
			return func(worker int) error {
				if err := stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: int64(worker)}); err != nil {
					return err
				}
				_, err := stream.Recv()
				return err
			}, err
		},
		notices: func(ctx context.Context, notice func(int)) {
			for changes := range shared.Watch(ctx, "worker-", etcd.WithPrefix(), etcd.WithFilterPut()) {
				for _, deletion := range changes.Events {
					notice(numberOf(string(deletion.Kv.Key)))
				}
			}
		},
	}
}

// startConsul gives each worker a TTL check.
func startConsul(b *testing.B) watcher {
	b.Helper()
	server := engine.StartConsul(b, 1)
	shared, err := consul.NewClient(&consul.Config{Address: server.Addr(1)})
	require.NoError(b, err)
	return watcher{
		pid: server.PID(1),
		register: func(ctx context.Context, worker int, timeout time.Duration) error {
			return shared.Agent().CheckRegisterOpts(&consul.AgentCheckRegistration{
				Name:              nameOf(worker),
				AgentServiceCheck: consul.AgentServiceCheck{TTL: timeout.String(), Status: consul.HealthPassing},
			}, new(consul.QueryOptions).WithContext(ctx))
		},
		connect: func(context.Context) (func(int) error, error) {
			own, err := consul.NewClient(&consul.Config{Address: server.Addr(1)})
			return func(worker int) error {
				return own.Agent().UpdateTTL(nameOf(worker), "", consul.HealthPassing)
			}, err
		},
		notices: func(ctx context.Context, notice func(int)) {
			for query := new(consul.QueryOptions).WithContext(ctx); ; {
				checks, meta, err := shared.Health().State(consul.HealthCritical, query)
				if err != nil {
					return
				}
				query.WaitIndex = meta.LastIndex
				for _, check := range checks {
					notice(numberOf(check.CheckID))
				}
			}
		},
	}
}
