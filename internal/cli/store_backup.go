package cli

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// backupTimeout bounds a whole download. --timeout bounds the wait for its beginning, and each pause in it.
const backupTimeout = 10 * time.Minute

func storeBackupCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Save all data of a running service", Args: cobra.ExactArgs(1),
		Long: `Save a consistent snapshot of a running service, with an admin's token. Keep the file private,
because it has the webhooks' secrets unless the service encrypts them.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := saveBackup(cmd.Context(), client, args[0])
			if err == nil {
				client.printf("Saved %d records to %s.\n", b.Len(), args[0])
			}
			return err
		},
	}
	client.register(cmd)
	return cmd
}

func downloadBackup(ctx context.Context, client *clientFlags, read func(io.Reader) error) error {
	return download(ctx, client, request{method: http.MethodGet, path: "/v1/backup", accept: "application/gzip"}, read)
}

// download streams a response of any size. It calls read again for each retry.
func download(ctx context.Context, client *clientFlags, r request, read func(io.Reader) error) error {
	c, err := client.connect()
	if err != nil {
		return err
	}
	defer c.close()
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	return c.retry(ctx, r, read)
}

func saveBackup(ctx context.Context, client *clientFlags, path string) (b *ledger.Backup, _ error) {
	if info, err := os.Stat(path); path == "-" || err == nil && !info.Mode().IsRegular() {
		return nil, usageError("%s is not a file; give a name such as coordsvc.backup", path)
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.partial")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // after the rename, it is gone
	defer file.Close()           //nolint:errcheck // Sync has reported any error
	err = downloadBackup(ctx, client, func(body io.Reader) (err error) {
		if _, err = file.Seek(0, io.SeekStart); err == nil { // a retry starts again
			err = file.Truncate(0)
		}
		if err == nil {
			b, err = ledger.ReadBackup(io.TeeReader(body, file))
		}
		return err
	})
	if failed, local := errors.AsType[*os.PathError](err); local {
		return nil, failed
	} else if err != nil {
		return nil, err
	}
	if err := file.Sync(); err != nil {
		return nil, err
	}
	return b, os.Rename(file.Name(), path)
}
