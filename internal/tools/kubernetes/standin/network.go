package standin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/cri-streaming/pkg/streaming/portforward"
)

// ServiceAddress returns the address at which this machine reaches a Service's port.
func (n *Nodes) ServiceAddress(namespace, name string, port int32) string {
	return fmt.Sprint(n.address(name+"."+namespace+".svc"), ":", port)
}

// relay listens for a Service, and forwards each connection to a random ready pod, as kube-proxy does. It keeps running
// after the Service is deleted.
func (n *Nodes) relay(ctx context.Context, s *core.Service) {
	if s.Spec.Selector == nil || s.Spec.ClusterIP == core.ClusterIPNone {
		return
	}
	port := s.Spec.Ports[0]
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", n.ServiceAddress(s.Namespace, s.Name, port.Port))
	if err != nil {
		return // an earlier Service of this name has a relay
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	selector := labels.SelectorFromSet(s.Spec.Selector)
	serves := func(p *pod) bool {
		return p.Namespace == s.Namespace && selector.Matches(labels.Set(p.Labels)) && p.routed.Load() &&
			!p.isTerminating()
	}
	n.tasks.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			n.tasks.Go(func() { _ = connect(ctx, client, n.find(serves), port.TargetPort) })
		}
	})
}

// connect joins a client with one of the pods, until either side ends.
func connect(ctx context.Context, client io.ReadWriteCloser, pods []*pod, port intstr.IntOrString) error {
	defer client.Close() //nolint:errcheck // the other side may have closed it
	if len(pods) == 0 {
		return errors.New("there is no such pod")
	}
	p := pods[rand.N(len(pods))] //nolint:gosec // a balancer's choice
	server, err := new(net.Dialer).DialContext(ctx, "tcp", p.endpoint(&p.Spec.Containers[0], port))
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
	return nil
}

// serveKubeletAPI answers the API server's calls for `kubectl port-forward`, and returns its port.
func (n *Nodes) serveKubeletAPI() int32 {
	routes := http.NewServeMux()
	routes.HandleFunc("/portForward/{namespace}/{pod}", func(w http.ResponseWriter, r *http.Request) {
		portforward.ServePortForward(w, r, forwarder{n, r.PathValue("namespace")}, r.PathValue("pod"), "",
			&portforward.V4Options{}, time.Hour, time.Minute, portforward.SupportedProtocols)
	})
	server := httptest.NewTLSServer(routes)
	n.tb.Cleanup(server.Close)
	return int32(server.Listener.Addr().(*net.TCPAddr).Port)
}

type forwarder struct {
	nodes     *Nodes
	namespace string
}

func (f forwarder) PortForward(ctx context.Context, name, _ string, port int32, stream io.ReadWriteCloser) error {
	pods := f.nodes.find(func(p *pod) bool { return p.Namespace == f.namespace && p.Name == name })
	return connect(ctx, stream, pods, intstr.FromInt32(port))
}
