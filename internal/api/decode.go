package api

import (
	"encoding/json/jsontext"
	"fmt"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// batchItem is one heartbeat of a batch. Its error does not fail the batch, because the other workers would then turn
// stale.
type batchItem struct {
	hb  model.Heartbeat
	err error
}

// batchTexts keeps the JSON of heartbeats up to a limit, and counts the rest.
type batchTexts struct {
	limit, count int
	texts        []jsontext.Value
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (b *batchTexts) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if err := wire.Expect(dec, '[', "an array of heartbeats"); err != nil {
		return err
	}
	b.count = 0
	b.texts = []jsontext.Value{}
	return wire.ForEachElement(dec, func() error {
		text, err := dec.ReadValue()
		b.count++
		if err == nil && b.count <= b.limit {
			b.texts = append(b.texts, text.Clone())
		}
		return err
	})
}

func splitBatch(data []byte, limit int) ([]jsontext.Value, error) {
	list := &batchTexts{limit: limit}
	err := wire.Unmarshal(data, &struct {
		Heartbeats *batchTexts `json:"heartbeats"`
	}{list})
	switch {
	case err != nil:
		return nil, err
	case list.texts == nil:
		return nil, model.Invalid("/heartbeats", "is required")
	case list.count > limit:
		return nil, model.Invalid("/heartbeats",
			fmt.Sprintf("has %d heartbeats; a batch may have %d", list.count, limit))
	}
	return list.texts, nil
}

// decodePortion decodes the first heartbeats, up to maxBody bytes together. A whole batch could take too much memory.
func decodePortion(texts []jsontext.Value, maxBody int64) (items []batchItem) {
	room := maxBody
	for _, text := range texts {
		room -= int64(len(text))
		if room < 0 && len(items) > 0 {
			break
		}
		var item batchItem
		if room < 0 {
			item.err = &http.MaxBytesError{Limit: maxBody}
		} else {
			item.err = wire.DecodeHeartbeat(text, &item.hb)
		}
		items = append(items, item)
	}
	return items
}
