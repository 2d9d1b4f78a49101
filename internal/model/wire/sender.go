package wire

import (
	"bytes"
	"encoding/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/model"
)

// SenderOf returns the worker that a refused message names. It reads as far as the message is JSON, so that a later
// mistake such as NaN does not hide the sender. The group is "" if the message names none, and both are "" if it cannot
// tell.
func SenderOf(data []byte) (sender model.PeerKey) {
	dec := jsontext.NewDecoder(bytes.NewBuffer(data),
		jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if dec.PeekKind() != '{' {
		return sender
	}
	err := ForEachElement(dec, func() error {
		token, err := dec.ReadToken()
		if err != nil {
			return err
		}
		name := map[string]*string{"group": &sender.Group, "instance_id": &sender.InstanceID}[token.String()]
		if kind := dec.PeekKind(); name == nil || kind != '"' && kind != '0' {
			return dec.SkipValue()
		}
		if token, err = dec.ReadToken(); err == nil {
			*name = token.String()
		}
		return err
	})
	if err != nil && sender.Group == "" && bytes.Contains(data, []byte(`"group"`)) {
		return model.PeerKey{}
	}
	return sender
}
