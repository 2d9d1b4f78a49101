package engine

import (
	"fmt"
	"os"
	"sync"
	"testing"
)

// sharing starts one node at the first call, for all tests of the process that leave it running.
type sharing struct {
	once   sync.Once
	engine *instance
	err    error
}

//nolint:gochecknoglobals // one of each for a process is what is meant
var sharedConsul, sharedPostgres, sharedRabbitMQ, sharedRedis, sharedKafka, sharedKubernetes sharing

//nolint:gochecknoglobals // as above
var sharedEtcd, sharedZooKeeper sharing

func (s *sharing) get(tb testing.TB, name string) *instance {
	tb.Helper()
	s.once.Do(func() { s.engine, s.err = run(name, 1) })
	check(tb, name, s.err)
	return s.engine
}

// SharedConsul returns the process's one Consul. TestMain must use Main.
func SharedConsul(tb testing.TB) *Consul {
	tb.Helper()
	return &Consul{sharedConsul.get(tb, "consul")}
}

// SharedPostgres returns the process's one PostgreSQL. TestMain must use Main.
func SharedPostgres(tb testing.TB) *Postgres {
	tb.Helper()
	return &Postgres{sharedPostgres.get(tb, "postgres")}
}

// SharedRabbitMQ returns the process's one RabbitMQ. TestMain must use Main.
func SharedRabbitMQ(tb testing.TB) *RabbitMQ {
	tb.Helper()
	return &RabbitMQ{sharedRabbitMQ.get(tb, "rabbitmq")}
}

// SharedRedis returns the process's one Redis. TestMain must use Main.
func SharedRedis(tb testing.TB) *Redis {
	tb.Helper()
	return &Redis{Store{sharedRedis.get(tb, "redis")}}
}

// SharedStore returns the process's one etcd, ZooKeeper or Redis. TestMain must use Main.
func SharedStore(tb testing.TB, name string) Store {
	tb.Helper()
	all := map[string]*sharing{"etcd": &sharedEtcd, "zookeeper": &sharedZooKeeper, "redis": &sharedRedis}
	return Store{all[name].get(tb, name)}
}

// SharedKafka returns the process's one Kafka. TestMain must use Main.
func SharedKafka(tb testing.TB) *Kafka {
	tb.Helper()
	return &Kafka{sharedKafka.get(tb, "kafka")}
}

// SharedKubernetes returns the process's one API server. TestMain must use Main.
func SharedKubernetes(tb testing.TB) *Kubernetes {
	tb.Helper()
	return &Kubernetes{sharedKubernetes.get(tb, "kubernetes")}
}

// Main runs a package's tests, and then removes the shared engines. goleak.VerifyTestMain accepts it.
type Main struct{ *testing.M }

// Run returns the exit code.
func (m Main) Run() int {
	code := m.M.Run()
	all := []*sharing{
		&sharedConsul, &sharedPostgres, &sharedRabbitMQ, &sharedRedis, &sharedKafka, &sharedKubernetes, &sharedEtcd,
		&sharedZooKeeper,
	}
	for _, s := range all {
		if s.engine == nil {
			continue
		}
		if err := s.engine.remove(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	return code
}
