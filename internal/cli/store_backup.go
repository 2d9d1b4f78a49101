package cli

import (
	"bytes"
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
because it has the webhooks' secrets unless the service encrypts them. If FILE is -, the backup goes
to standard output, once it is complete.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "-" {
				return printBackup(cmd.Context(), client)
			}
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

// printBackup keeps the backup in memory until it is whole, because a pipe cannot be rewound for a retry.
func printBackup(ctx context.Context, client *clientFlags) error {
	if client.streams.terminal() != nil {
		return usageError("standard output is a terminal; redirect it to a file, and give `docker compose exec` -T")
	}
	var whole bytes.Buffer
	err := downloadBackup(ctx, client, func(body io.Reader) error {
		whole.Reset()
		_, err := ledger.ReadBackup(io.TeeReader(body, &whole))
		return err
	})
	if err == nil {
		_, err = whole.WriteTo(client.streams.out)
	}
	return err
}

func saveBackup(ctx context.Context, client *clientFlags, path string) (b *ledger.Backup, _ error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, usageError("%s is not a file; give a name such as coordsvc.backup, or - for standard output", path)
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
