package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
)

func webhookListenCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	f := webhookFlags{description: "coordsvc webhook listen; remove it if that no longer runs"}
	var address, public string
	cmd := &cobra.Command{
		Use: "listen", Short: "Receive webhook calls here, and print them; the token needs the scope admin",
		Long: `Add a temporary webhook that calls this process, and print each call until Ctrl-C. If the service
runs on another host, set --receive-on.`,
		Example: `  coordsvc webhook listen
  coordsvc webhook listen --type 'orphan.*,peer.stale' --receive-on 10.0.0.7:9000 -o json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			listener, err := new(net.ListenConfig).Listen(cmd.Context(), "tcp", address)
			if err != nil {
				return usageError("--receive-on: %w", err)
			}
			defer listener.Close() //nolint:errcheck // its server may have closed it
			body, err := f.request(cmd, client, cmp.Or(public, receiverURL(address, listener)))
			if err != nil {
				return err
			}
			ctx, stop := untilOutputCloses(cmd.Context(), s)
			defer stop()
			return receiveCalls(ctx, client, listener, &body)
		},
	}
	parse.ListVar(cmd.Flags(), &f.types, "type", "the event types or families (default: orphan.*)")
	cmd.Flags().StringArrayVar(&f.group, "group", nil, "only events of these groups, as in a,b")
	cmd.Flags().StringVar(&address, "receive-on", "127.0.0.1:0",
		"this host's address for the calls; port 0 is any free one")
	cmd.Flags().StringVar(&public, "url", "",
		"the URL that the service calls, if it differs from --receive-on")
	client.registerWithOutput(cmd)
	return cmd
}

func receiverURL(address string, listener net.Listener) string {
	host, _, _ := net.SplitHostPort(address) // Listen has accepted it
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host, _ = os.Hostname() // the service refuses a URL without a host
	}
	return "http://" + net.JoinHostPort(host, port) + "/"
}

// untilOutputCloses ends a context when the terminal or the pipe closes. Either would otherwise kill the process before
// it has removed its webhook.
func untilOutputCloses(ctx context.Context, s *streams) (context.Context, context.CancelFunc) {
	ending := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		ending = append(ending, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(ctx, ending...)
	signal.Ignore(syscall.SIGPIPE)
	s.out = stoppingWriter{s.out, stop}
	return ctx, stop
}

// stoppingWriter calls stop if a write fails.
type stoppingWriter struct {
	to   io.Writer
	stop func()
}

func (w stoppingWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	if err != nil {
		w.stop()
	}
	return n, err
}

// receiveCalls adds a webhook, serves it until ctx ends, and removes it.
func receiveCalls(ctx context.Context, client *clientFlags, listener net.Listener, body *rest.WebhookRequest) error {
	lasting := context.WithoutCancel(ctx) // an interrupted request could leave a webhook whose id is unknown
	response, err := addWebhook(lasting, client, "", body)
	if err != nil {
		return err
	}
	added := &response.value
	path := webhooksPath + "/" + url.PathEscape(added.ID)
	r := &receiver{client: client, secret: textOr(added.Secret, "")}
	server := &http.Server{Handler: r, ReadHeaderTimeout: callTimeout}
	defer server.Close()                       //nolint:errcheck // the webhook is gone by then
	go func() { _ = server.Serve(listener) }() // it ends with Close
	failure := checkReach(ctx, client, path, added.URL)
	if failure == nil {
		r.warnf("listening for %s; Ctrl-C removes the webhook", orAll(added.EventTypes))
		<-ctx.Done()
	}
	if _, err := client.call(lasting, http.MethodDelete, path, nil); err != nil && !notFound(err) {
		return fmt.Errorf("%w\n  The webhook remains. Run `coordsvc webhook remove %s`", err, added.ID)
	}
	if ctx.Err() != nil { // an interrupt is how the command ends
		return nil
	}
	return failure
}

// checkReach asks the service to send a test event, so that an unreachable address is not mistaken for an absence of
// events.
func checkReach(ctx context.Context, client *clientFlags, path, to string) error {
	test, err := callFor[rest.Delivery](ctx, client, request{method: http.MethodPost, path: path + "/test"})
	if err != nil {
		return err
	}
	return await(ctx, client, time.Minute, func(ctx context.Context) error {
		now, err := get[rest.Delivery](ctx, client, "/v1/deliveries/"+url.PathEscape(test.ID))
		switch {
		case err != nil, now.Status == "delivered":
			return err
		case now.Status == "pending":
			return pending("waiting for a test call")
		}
		return fmt.Errorf("a test call to %s has failed; set --receive-on to an address that the service reaches", to)
	})
}

// receiver prints the calls of one webhook.
type receiver struct {
	client *clientFlags
	secret string
	// mu keeps the lines of concurrent calls apart.
	mu sync.Mutex
	// tested is true once the test event of checkReach has arrived. That event is not printed.
	tested bool
}

const maxCall = 4 << 20

func (r *receiver) ServeHTTP(w http.ResponseWriter, call *http.Request) {
	e, err := r.verify(call)
	if err != nil {
		r.warnf("a call from %s was refused: %v", call.RemoteAddr, err)
		http.Error(w, "this is no signed event", http.StatusUnauthorized)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.value.Type != model.EventWebhookTest || r.tested {
		printEvent(r.client, &e)
	}
	r.tested = r.tested || e.value.Type == model.EventWebhookTest
	w.WriteHeader(http.StatusNoContent)
}

func (r *receiver) verify(call *http.Request) (e decoded[model.Event], _ error) {
	body, unread := io.ReadAll(io.LimitReader(call.Body, maxCall))
	verifier, err := standardwebhooks.NewWebhook(r.secret)
	if err := cmp.Or(unread, err); err != nil {
		return e, err
	}
	if err := verifier.Verify(body, call.Header); err != nil {
		return e, err
	}
	err = json.Unmarshal(body, &e)
	return e, err
}

func (r *receiver) warnf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.client.streams.warnf(format, args...)
}
