package api

import (
	"fmt"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// batchItem is one heartbeat of a batch. Its error does not fail the batch, because the other workers would then turn
// stale.
type batchItem struct {
	hb  model.Heartbeat
	err error
}

// batchItems decodes heartbeats up to a limit, and counts the rest.
type batchItems struct {
	limit, count int
	items        []batchItem
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (b *batchItems) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if err := wire.Expect(dec, '[', "an array of heartbeats"); err != nil {
		return err
	}
	b.count = 0
	b.items = []batchItem{}
	return wire.ForEachElement(dec, func() error {
		text, err := dec.ReadValue()
		b.count++
		if err == nil && b.count <= b.limit {
			var hb model.Heartbeat
			wrong := wire.DecodeHeartbeat(text, &hb)
			b.items = append(b.items, batchItem{hb, wrong})
		}
		return err
	})
}

func decodeBatch(data []byte, limit int) ([]batchItem, error) {
	list := &batchItems{limit: limit}
	err := wire.Unmarshal(data, &struct {
		Heartbeats *batchItems `json:"heartbeats"`
	}{list})
	switch {
	case err != nil:
		return nil, err
	case list.items == nil:
		return nil, model.Invalid("/heartbeats", "is required")
	case list.count > limit:
		return nil, model.Invalid("/heartbeats",
			fmt.Sprintf("has %d heartbeats; a batch may have %d", list.count, limit))
	}
	return list.items, nil
}
