package wire

import (
	"bytes"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
)

// maxElements limits a list or an object in a worker's message before it is decoded, which takes many times the size of
// its text. It is above any real limit, because that many distinct names do not fit into 56 KiB.
const maxElements = 32 << 10

// mayHaveLongList is a quick test that every message passes which checkLengths refuses.
func mayHaveLongList(data []byte) bool {
	return len(data) > 2*maxElements && bytes.Count(data, []byte(",")) >= maxElements
}

// checkLengths refuses a message with more than maxElements in one place. It leaves syntax errors to the decoder.
func checkLengths(data []byte) error {
	if !mayHaveLongList(data) {
		return nil
	}
	dec := lenientDecoder(data)
	for _, err := dec.ReadToken(); err == nil && dec.StackDepth() <= MaxDepth; _, err = dec.ReadToken() {
		kind, tokens := dec.StackIndex(dec.StackDepth())
		if kind == '[' && tokens > maxElements || tokens > 2*maxElements {
			return model.Invalid(string(dec.StackPointer().Parent()),
				fmt.Sprintf("has more than %d entries, which is far beyond its limit", maxElements))
		}
	}
	return nil
}
