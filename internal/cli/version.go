package cli

import (
	"encoding/json"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
)

func versionCommand(s *streams, build app.Build) *cobra.Command {
	var output outputFormat
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		RunE: func(*cobra.Command, []string) error {
			if output.json {
				text, err := json.Marshal(map[string]string{
					"version": build.Version, "revision": build.Revision, "go_version": build.GoVersion,
					"platform": runtime.GOOS + "/" + runtime.GOARCH,
				})
				if err != nil {
					return fmt.Errorf("write version: %w", err)
				}
				s.printf("%s\n", text)
				return nil
			}
			printVersion(s, build)
			return nil
		},
	}
	cmd.Flags().BoolVar(&output.json, "json", false, "the same as -o json")
	output.register(cmd)
	return cmd
}

func printVersion(s *streams, build app.Build) {
	s.printf("coordsvc %s\nrevision %s\n%s %s/%s\n", build.Version, build.Revision, build.GoVersion,
		runtime.GOOS, runtime.GOARCH)
}
