package cli

import (
	"cmp"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

func healthcheckCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s, retries: 0}
	var ready bool
	cmd := &cobra.Command{
		Use:   "healthcheck",
		Short: "Check that a service is alive, for container health checks",
		Long: `Exit with 0 if the service is alive, or with --ready if it can take traffic. Without --url, the
command finds the service through COORDSVC_LISTEN or COORDSVC_SERVER, and uses HTTPS if
COORDSVC_TLS_CERT_FILE is set.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if client.server == "" {
				listen := s.getenv(settings.EnvPrefix + "LISTEN")
				client.holds = s.getenv(settings.EnvPrefix + "TLS_CERT_FILE")
				if client.holds != "" {
					listen = cmp.Or(listen, app.Defaults().Listen)
				}
				client.server = fromListen(listen, client.holds != "")
			}
			path := "/livez"
			if ready {
				path = "/readyz"
			}
			response, err := client.call(cmd.Context(), http.MethodGet, path, nil)
			if err != nil {
				return err
			}
			client.print(response)
			return nil
		},
	}
	cmd.Flags().StringVar(&client.server, "url", "", "the service's URL")
	cmd.Flags().StringVar(&client.server, "server", "", "the same as --url ["+envServer+"]")
	client.registerTrust(cmd)
	client.output.register(cmd) // the answer is JSON either way
	cmd.Flags().BoolVar(&ready, "ready", false, "check readiness instead of liveness")
	parse.DurationVar(cmd.Flags(), &client.timeout, "timeout", 3*time.Second, "timeout of the call")
	cmd.Flags().BoolVarP(&client.quiet, "quiet", "q", false, "do not print the result")
	return cmd
}

// fromListen turns an address to listen on into one to connect to.
func fromListen(listen string, overTLS bool) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return ""
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	if overTLS {
		return "https://" + net.JoinHostPort(host, port)
	}
	return "http://" + net.JoinHostPort(host, port)
}
