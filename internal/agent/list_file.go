package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// ListOptions say how one program learns all of the agent's subscriptions.
type ListOptions struct {
	// Path is the file that lists the subscriptions. Format is one of ListFormats, and defaults to the first.
	Path, Format string
	// Reload is the signal that is sent after each change. With 0, the program must watch the file.
	Reload syscall.Signal
}

const formatEntries, formatConfigs, formatNames = "entries", "configs", "names"

// ListFormats returns the formats of a list.
func ListFormats() []string { return []string{formatEntries, formatConfigs, formatNames} }

func (o *ListOptions) validate() error {
	if o.Format != "" && !slices.Contains(ListFormats(), o.Format) {
		return fmt.Errorf("--list-format: %q is none of %s", o.Format, strings.Join(ListFormats(), ", "))
	}
	return nil
}

// entry is one subscription in the list.
type entry struct {
	Subscription string          `json:"subscription"`
	Token        int64           `json:"fencing_token"`
	Config       json.RawMessage `json:"config,omitempty"`
}

func (o *ListOptions) encode(entries []entry) ([]byte, error) {
	switch o.Format {
	case formatNames:
		var lines []byte
		for _, e := range entries {
			lines = append(lines, e.Subscription+"\n"...)
		}
		return lines, nil
	case formatConfigs:
		configs := []json.RawMessage{}
		for _, e := range entries {
			configs = append(configs, e.Config)
		}
		return json.MarshalIndent(configs, "", "  ")
	}
	return json.MarshalIndent(append([]entry{}, entries...), "", "  ")
}

// write replaces the file atomically. The temporary name matches no pattern such as *.json.
func (o *ListOptions) write(entries []entry) error {
	text, err := o.encode(entries)
	if err != nil {
		return err
	}
	temporary := filepath.Join(filepath.Dir(o.Path), fmt.Sprintf(".%s.%d.new", filepath.Base(o.Path), os.Getpid()))
	err = os.WriteFile(temporary, text, 0o644) //nolint:gosec // the program may run as another user
	if err == nil {
		err = os.Rename(temporary, o.Path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("--list: %w", err), os.RemoveAll(temporary))
	}
	return nil
}
