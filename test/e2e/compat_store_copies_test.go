//go:build e2e && engines && compat

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/hashicorp/consul/api"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

// This file moves a store's data between an engine and a file. It uses the engines' own clients, so that a recording
// does not depend on the code that it tests.

// storeCopy is an empty store that belongs to one test.
type storeCopy struct {
	// flags make the service use the store.
	flags []string
	// save writes the store into a file, and load reads it from one.
	save, load func(file string)
	// crowd leaves the store little room. It is nil if the engine cannot change its limit while it runs.
	crowd func()
	// hasLog is true if a clean stop folds a log into the records.
	hasLog bool
}

// leave ends the service whose store is recorded. It leaves a log unfolded, and otherwise releases the lease.
func (c storeCopy) leave(s *service) {
	if c.hasLog {
		s.kill()
	} else {
		s.terminate()
	}
}

func embeddedCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	dir := t.TempDir()
	tar := func(mode, file string) {
		out, err := exec.CommandContext(t.Context(), "tar", mode, file, "-C", dir, ".").CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	return storeCopy{
		flags:  []string{"--data-dir", dir},
		save:   func(file string) { tar("-czf", file) },
		load:   func(file string) { tar("-xzf", file) },
		hasLog: true,
	}
}

func consulCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	address, cluster := consulOf(t).Addr(1), fmt.Sprint("released-", clusters.Add(1))
	consul, err := api.NewClient(&api.Config{Address: address, HttpClient: http.DefaultClient})
	require.NoError(t, err)
	prefix := "coordsvc/" + cluster + "/store/"
	return storeCopy{
		flags: []string{"--consul-addr", address, "--cluster", cluster},
		save: func(file string) {
			pairs, _, err := consul.KV().List(prefix, nil)
			require.NoError(t, err)
			exported := map[string][]byte{}
			for _, p := range pairs {
				exported[strings.TrimPrefix(p.Key, prefix)] = p.Value
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for key, value := range readJSON[map[string][]byte](t, file) {
				set := &api.KVTxnOp{Verb: api.KVSet, Key: prefix + key, Value: value}
				_, _, _, err := consul.Txn().Txn(api.TxnOps{{KV: set}}, nil)
				require.NoError(t, err)
			}
		},
	}
}

// schemaFile has the statements with which a release creates its tables in the schema recordedSchema.
const (
	schemaFile     = "postgres-schema.sql"
	recordedSchema = "recorded_schema"
)

// postgresCopy has the tables as the release creates them.
func postgresCopy(t *testing.T, release program.Release) storeCopy {
	t.Helper()
	db, schema := postgresOf(t), fmt.Sprint("released_", clusters.Add(1))
	statements, err := os.ReadFile(release.Recorded(t, schemaFile))
	require.NoError(t, err)
	db.SQL(1, strings.ReplaceAll(string(statements), recordedSchema, schema))
	return storeCopy{
		flags: []string{"--postgres-url", postgresURL(t), "--postgres-schema", schema, "--cluster", "released"},
		save: func(file string) {
			exported := map[string]json.RawMessage{}
			for _, table := range []string{"coordsvc_leases", "coordsvc_heads", "coordsvc_records"} {
				exported[table] = []byte(db.SQL(1, "SELECT json_agg(t) FROM "+schema+"."+table+" t"))
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for table, rows := range readJSON[map[string]json.RawMessage](t, file) {
				db.SQL(1, fmt.Sprintf("INSERT INTO %[1]s SELECT * FROM json_populate_recordset(NULL::%[1]s, $$%s$$)",
					schema+"."+table, rows))
			}
		},
	}
}

// kubernetesCopy is the Secrets of a namespace. The next leader creates a Lease of its own.
func kubernetesCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	k := engine.SharedKubernetes(t)
	namespace, flags := onKubernetes(t, k)
	secrets := "/api/v1/namespaces/" + namespace + "/secrets"
	return storeCopy{
		flags: append(flags, "--kubernetes-url", k.URL(), "--cluster", "released"),
		save: func(file string) {
			all := items(t, k.Call(t, http.MethodGet, secrets, nil))
			for _, secret := range all {
				for assigned := range strings.FieldsSeq("creationTimestamp managedFields namespace resourceVersion uid") {
					delete(secret["metadata"].(object), assigned)
				}
			}
			writeJSON(t, file, all)
		},
		load: func(file string) {
			for _, secret := range readJSON[[]object](t, file) {
				k.Call(t, http.MethodPost, secrets, secret)
			}
		},
	}
}

// onSharedStore returns a shared engine, a cluster of the test's own, and the flags that choose both.
func onSharedStore(t *testing.T, name string) (server engine.Store, cluster string, flags []string) {
	t.Helper()
	server, cluster = engine.SharedStore(t, name), fmt.Sprint("released-", clusters.Add(1))
	return server, cluster, []string{"--store-url", server.URL(), "--cluster", cluster}
}

func etcdCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	server, cluster, flags := onSharedStore(t, "etcd")
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{server.Addr(1)}})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, etcd.Close()) })
	prefix := "/coordsvc/" + cluster + "/"
	return storeCopy{
		flags: flags,
		save: func(file string) {
			all, err := etcd.Get(t.Context(), prefix, clientv3.WithPrefix())
			require.NoError(t, err)
			exported := map[string][]byte{}
			for _, pair := range all.Kvs {
				exported[strings.TrimPrefix(string(pair.GetKey()), prefix)] = pair.GetValue()
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for key, value := range readJSON[map[string][]byte](t, file) {
				_, err := etcd.Put(t.Context(), prefix+key, string(value))
				require.NoError(t, err)
			}
		},
	}
}

func zookeeperCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	server, cluster, flags := onSharedStore(t, "zookeeper")
	conn, _, err := zk.Connect([]string{server.Addr(1)}, patience, zk.WithLogInfo(false))
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	root, open := "/coordsvc/"+cluster, zk.WorldACL(zk.PermAll)
	return storeCopy{
		flags: flags,
		save: func(file string) {
			exported := map[string][]byte{}
			for nodes := []string{""}; len(nodes) > 0; nodes = nodes[1:] {
				exported[nodes[0]], _, err = conn.Get(root + nodes[0])
				require.NoError(t, err)
				children, _, err := conn.Children(root + nodes[0])
				require.NoError(t, err)
				for _, child := range children {
					nodes = append(nodes, nodes[0]+"/"+child)
				}
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			if _, err := conn.Create(path.Dir(root), nil, 0, open); err != nil {
				require.ErrorIs(t, err, zk.ErrNodeExists)
			}
			exported := readJSON[map[string][]byte](t, file)
			var nodes []any
			for _, node := range slices.Sorted(maps.Keys(exported)) { // parents first
				nodes = append(nodes, &zk.CreateRequest{Path: root + node, Data: exported[node], Acl: open})
			}
			_, err := conn.Multi(nodes...)
			require.NoError(t, err)
		},
	}
}

// redisCopy is the hash of the records. The other keys describe the lock and the server, so a new server has its own.
func redisCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	server, cluster, flags := onSharedStore(t, "redis")
	options, err := redis.ParseURL(server.URL())
	require.NoError(t, err)
	client := redis.NewClient(options)
	t.Cleanup(func() { assert.NoError(t, client.Close()) })
	key := "coordsvc:{" + cluster + "}:records"
	return storeCopy{
		flags: flags,
		save: func(file string) {
			require.NoError(t, client.ConfigSet(t.Context(), "maxmemory", "0").Err()) // it undoes crowd
			fields, err := client.HGetAll(t.Context(), key).Result()
			require.NoError(t, err)
			exported := map[string][]byte{}
			for field, value := range fields {
				exported[field] = []byte(value)
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for field, value := range readJSON[map[string][]byte](t, file) {
				require.NoError(t, client.HSet(t.Context(), key, field, value).Err())
			}
		},
		crowd: func() {
			used, err := strconv.Atoi(client.InfoMap(t.Context(), "memory").Item("Memory", "used_memory"))
			require.NoError(t, err)
			require.NoError(t, client.ConfigSet(t.Context(), "maxmemory", strconv.Itoa(used*115/100)).Err())
		},
	}
}

func writeJSON(t *testing.T, file string, value any) {
	t.Helper()
	text, err := json.MarshalIndent(value, "", " ")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append(text, '\n'), 0o600))
}

func readJSON[T any](t *testing.T, file string) (value T) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

func (c storeCopy) serve(t *testing.T, build string, flags ...string) *service {
	t.Helper()
	flags = slices.Concat(c.flags, timeless, []string{"--identity", "a", "--leader-wait", "1m"}, flags)
	s, err := tryServeWith(t, build, nil, t.TempDir(), flags...)
	require.NoError(t, err)
	return s
}
