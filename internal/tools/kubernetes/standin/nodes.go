package standin

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
)

// Image describes a simulated container image.
type Image struct {
	// Paths maps each path in the image to a file or directory on this machine.
	Paths      map[string]string
	Entrypoint []string
	Env        map[string]string
}

// Options configures Start.
type Options struct {
	API kubernetes.Interface
	// Server is the API server's URL, as pods get it.
	Server *url.URL
	// Images are keyed by their full names.
	Images map[string]Image
}

// Nodes run the pods that the scheduler binds to them.
type Nodes struct {
	Options

	tb  testing.TB
	dir string
	// network is the first three bytes of all pod and Service addresses.
	network string
	tasks   sync.WaitGroup

	mu        sync.Mutex
	pods      map[types.UID]*pod
	addresses map[string]string
}

// Start registers the nodes. When the test ends, it kills their processes, and after a failure prints their logs.
func Start(tb testing.TB, o Options) *Nodes {
	tb.Helper()
	n := &Nodes{
		Options: o, tb: tb, dir: tb.TempDir(), pods: map[types.UID]*pod{}, addresses: map[string]string{},
		network: fmt.Sprintf("127.%d.%d.", 1+rand.N(250), rand.N(250)), //nolint:gosec // only to differ from other runs
	}
	ctx := tb.Context()
	port := n.serveKubeletAPI()
	for _, zone := range []string{"a", "b", "c"} {
		n.register(ctx, "node-"+zone, "zone-"+zone, port)
	}
	watches := informers.NewSharedInformerFactory(o.API, 0)
	handle := func(informer cache.SharedIndexInformer, handlers cache.ResourceEventHandlerFuncs) {
		_, err := informer.AddEventHandler(handlers)
		require.NoError(tb, err)
	}
	handle(watches.Core().V1().Pods().Informer(), cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { n.onPod(ctx, object) },
		UpdateFunc: func(_, object any) { n.onPod(ctx, object) },
		DeleteFunc: func(object any) { n.onPod(ctx, object) },
	})
	handle(watches.Core().V1().Services().Informer(), cache.ResourceEventHandlerFuncs{
		AddFunc: func(object any) { n.relay(ctx, object.(*core.Service)) },
	})
	handle(watches.Core().V1().PersistentVolumeClaims().Informer(), cache.ResourceEventHandlerFuncs{
		AddFunc: func(object any) { n.provision(ctx, object.(*core.PersistentVolumeClaim)) },
	})
	watches.Start(ctx.Done())
	tb.Cleanup(func() {
		watches.Shutdown()
		n.tasks.Wait()
		if tb.Failed() {
			for _, p := range n.pods {
				tb.Logf("the end of the log of %s/%s:\n%s", p.Namespace, p.Name, p.lastLog())
			}
		}
	})
	return n
}

func (n *Nodes) register(ctx context.Context, name, zone string, port int32) {
	room := core.ResourceList{
		core.ResourceCPU: resource.MustParse("64"), core.ResourceMemory: resource.MustParse("64Gi"),
		core.ResourcePods: resource.MustParse("100"),
	}
	node, err := n.API.CoreV1().Nodes().Create(ctx, &core.Node{
		ObjectMeta: meta.ObjectMeta{
			Name: name, Labels: map[string]string{core.LabelHostname: name, core.LabelTopologyZone: zone},
		},
		Status: core.NodeStatus{
			Capacity: room, Allocatable: room,
			Conditions:      []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionTrue}},
			Addresses:       []core.NodeAddress{{Type: core.NodeInternalIP, Address: "127.0.0.1"}},
			DaemonEndpoints: core.NodeDaemonEndpoints{KubeletEndpoint: core.DaemonEndpoint{Port: port}},
		},
	}, meta.CreateOptions{})
	require.NoError(n.tb, err)
	_, err = n.API.CoreV1().Nodes().Patch(ctx, node.Name, types.MergePatchType, []byte(`{"spec": {"taints": null}}`),
		meta.PatchOptions{})
	require.NoError(n.tb, err)
}

// address allocates a loopback address for a key, or returns the one that it already has.
func (n *Nodes) address(key string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.addresses[key] == "" {
		n.addresses[key] = fmt.Sprint(n.network, len(n.addresses)+1)
	}
	return n.addresses[key]
}

func (n *Nodes) onPod(ctx context.Context, object any) {
	spec, is := object.(*core.Pod)
	if !is || spec.Spec.NodeName == "" {
		return
	}
	ip := n.address(string(spec.UID))
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.pods[spec.UID]
	if p == nil {
		p = newPod(n, spec, ip)
		n.pods[spec.UID] = p
		n.tasks.Go(func() { p.run(ctx) })
	}
	if spec.DeletionTimestamp != nil {
		p.terminate()
	}
}

// find returns the pods that have not ended, and that match.
func (n *Nodes) find(matches func(*pod) bool) (found []*pod) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.pods {
		if !p.ended.Load() && matches(p) {
			found = append(found, p)
		}
	}
	return found
}

// check fails the test if err is not nil, unless the test is already ending.
func (n *Nodes) check(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		n.tb.Error(err)
	}
}
