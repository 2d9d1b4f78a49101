package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
)

func installCommand(s *streams) *cobra.Command {
	return &cobra.Command{
		Use:   "install FILE",
		Short: "Copy this program to a file, for images without a shell",
		Long: `Copy the coordsvc binary to FILE. On Kubernetes, an init container uses this to put the agent on a
volume that it shares with the worker.`,
		Example: `  coordsvc install /agent/coordsvc`,
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this program: %w", err)
			}
			if err := install(self, args[0]); err != nil {
				return fmt.Errorf("install %s: %w", args[0], err)
			}
			s.printf("%s\n", args[0])
			return nil
		},
	}
}

// install copies the executable to a path atomically, which also works while an older copy is running there.
func install(program, to string) (err error) {
	from, err := os.Open(program)
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // it was only read
	copied, err := os.CreateTemp(filepath.Dir(to), ".coordsvc-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(copied.Name()))
		}
	}()
	_, err = io.Copy(copied, from)
	if err := errors.Join(err, copied.Chmod(0o755), copied.Close()); err != nil {
		return err
	}
	return os.Rename(copied.Name(), to)
}
