package cli

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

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
command finds the service's address and certificate in its variables, or in the settings file
COORDSVC_CONFIG. If they have neither, it uses COORDSVC_SERVER. It cannot see the service's flags.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if client.server == "" {
				config := peekSettings(s)
				client.holds = config.Options.TLS.CertFile
				if config.IsSet("listen") || client.holds != "" {
					client.server = fromListen(config.Options.Listen, client.holds != "")
				}
			}
			path := "/livez"
			if ready {
				path = "/readyz"
			}
			response, err := client.call(cmd.Context(), http.MethodGet, path, nil)
			if refused, is := errors.AsType[*apiError](err); is && refused.status == http.StatusBadRequest {
				return fmt.Errorf("%w; if it uses TLS, set COORDSVC_TLS_CERT_FILE, or give a --url with https", err)
			} else if err != nil {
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

// peekSettings returns the service's settings from the variables and their file, and warns of those that are wrong.
func peekSettings(s *streams) settings.Config {
	config := settings.Peek(s.environ)
	for _, warning := range config.Warnings {
		s.warnf("%s", warning)
	}
	return config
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
