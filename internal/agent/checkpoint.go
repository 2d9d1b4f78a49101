package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

// A program of Options.Each finds its checkpoint in EnvCheckpoint. A step may write the next one to EnvCheckpointFile,
// and the seconds until the next step to EnvNextInFile.
const (
	EnvCheckpoint     = "COORDSVC_CHECKPOINT"
	EnvCheckpointFile = "COORDSVC_CHECKPOINT_FILE"
	EnvNextInFile     = "COORDSVC_NEXT_IN_FILE"
)

// step runs the program once, as one step. It saves the checkpoint itself instead of returning it, because the program
// may also save through the local endpoint.
func (m *managedAgent) step(ctx context.Context, share *client.Share, _ json.RawMessage) (json.RawMessage, error) {
	dir, err := os.MkdirTemp("", "coordsvc-step-")
	if err != nil {
		return nil, fmt.Errorf("--every needs a directory to write to; set TMPDIR: %w", err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the step's result does not depend on it
	file := filepath.Join(dir, "checkpoint")
	nextIn := filepath.Join(dir, "next-in")
	end, err := m.runFor(ctx, share, EnvCheckpointFile+"="+file, EnvNextInFile+"="+nextIn)
	switch {
	case err != nil:
		return nil, err
	case end.exitCode() == 0:
		err = applyFile(share, file, saveText)
	case ctx.Err() == nil:
		err = end.asFailure()
	}
	var newest json.RawMessage
	_, unread := share.Checkpoint(&newest)
	return newest, errors.Join(err, unread, applyFile(share, nextIn, chooseNext))
}

// applyFile passes the content of a file that the step wrote to apply. It does nothing if the file is missing or blank.
func applyFile(share *client.Share, path string, apply func(*client.Share, []byte) error) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it was only read
	text, err := io.ReadAll(io.LimitReader(file, maxBodyBytes))
	if err != nil || len(trimmed(text)) == 0 {
		return err
	}
	return apply(share, text)
}

func chooseNext(share *client.Share, text []byte) error {
	given := string(trimmed(text))
	for _, form := range []string{given, given + "s"} {
		if wait, err := time.ParseDuration(form); err == nil {
			share.NextIn(wait)
			return nil
		}
	}
	return fmt.Errorf("%.40q in %s is neither seconds such as 90, nor a duration such as 1h30m", given, EnvNextInFile)
}

func saveText(share *client.Share, text []byte) error {
	text = trimmed(text)
	if !json.Valid(text) {
		return fmt.Errorf(`the checkpoint %.40q is not JSON of up to 1 KiB, such as 1042 or "a text"`, text)
	}
	return share.Save(json.RawMessage(text))
}

// checkpointVariable returns the environment variable with the checkpoint. It returns nothing while the program is
// preparing, because the previous owner may still save.
func (r *shareRun) checkpointVariable() []string {
	var value json.RawMessage
	if _, err := r.share.Checkpoint(&value); err != nil {
		return nil
	}
	r.informed.Store(true)
	return []string{EnvCheckpoint + "=" + string(value)}
}

func (r *shareRun) save(text []byte) error {
	var old json.RawMessage
	if found, err := r.share.Checkpoint(&old); err == nil && !r.informed.Swap(true) && found {
		r.log.Warn("the program replaces a checkpoint that it has not read; with --prepare, GET /checkpoint after /own",
			"subscription", r.share.Subscription, "replaced", string(old))
	}
	return saveText(r.share, text)
}

// getCheckpoint responds with the newest checkpoint, or with an empty body if there is none.
func (e *shareEndpoint) getCheckpoint(w http.ResponseWriter, r *http.Request) {
	run := e.find(w, r)
	if run == nil {
		return
	}
	var value json.RawMessage
	if _, err := run.share.Checkpoint(&value); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	run.informed.Store(true)
	_, _ = w.Write(value) // a child that went away does not read it
}

// flush responds once the service has stored the checkpoint.
func (e *shareEndpoint) flush(w http.ResponseWriter, r *http.Request) {
	run := e.find(w, r)
	if run == nil {
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // it waits through an outage
	if err := run.share.Flush(context.WithoutCancel(r.Context())); err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
