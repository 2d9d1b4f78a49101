package api

import (
	"encoding/json/jsontext"
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func decodeBatch(data []byte, limit int) ([]batchItem, error) {
	texts, err := splitBatch(data, limit)
	return decodePortion(texts, 1<<20), err
}

func TestDecodePortion_AppliesTheLimitOfOneBody(t *testing.T) {
	t.Parallel()
	small, large := jsontext.Value(`{"instance_id":"a"}`), jsontext.Value(`{"instance_id":"`+strings.Repeat("a", 40)+`"}`)
	assert.Len(t, decodePortion([]jsontext.Value{small, small, small}, 40), 2)
	items := decodePortion([]jsontext.Value{large, small}, 40)
	require.Len(t, items, 1)
	assert.Equal(t, &http.MaxBytesError{Limit: 40}, items[0].err)
}

func TestDecodeBatch_ErrorHasTheHeartbeatsIndex(t *testing.T) {
	t.Parallel()
	items, err := decodeBatch([]byte(`{"heartbeats":[{"instance_id":"a"},{"instance_id":"b","in_flight_count":"x"},7]}`),
		10)
	require.NoError(t, err)
	require.Len(t, items, 3)
	require.NoError(t, items[0].err)
	for i, pointer := range map[int]string{1: "/heartbeats/1/in_flight_count", 2: "/heartbeats/2"} {
		var wrong *wire.Error
		require.ErrorAs(t, inBatch(i, items[i].err), &wrong)
		require.Len(t, wrong.Fields, 1)
		assert.Equal(t, pointer, wrong.Fields[0].Pointer)
	}

	items, err = decodeBatch([]byte(`{"more":{},"heartbeats":[{"instance_id":"a"},{"instance_id":"b","timestamp":"2026-07-27T12:00:00"}]}`),
		2)
	require.NoError(t, err)
	require.Len(t, items, 2)
	require.NoError(t, items[0].err)
	require.ErrorIs(t, items[1].err, model.ErrInvalid)

	for name, body := range map[string]string{
		"too many": `{"heartbeats":[{},{},{}]}`, "missing": `{}`, "null": `{"heartbeats":null}`,
	} {
		_, err = decodeBatch([]byte(body), 2)
		var invalid *model.InvalidError
		require.ErrorAs(t, err, &invalid, name)
		assert.Equal(t, "/heartbeats", invalid.Fields[0].Pointer, name)
	}
}

func TestDurationsThatDoNotFitBecomeTheNearest(t *testing.T) {
	t.Parallel()
	assert.EqualValues(t, math.MaxInt64, wire.Duration(1e300))
	assert.EqualValues(t, math.MinInt64, wire.Duration(-1e300))
	assert.EqualValues(t, 1_500_000_000, wire.Duration(1.5))
	assert.EqualValues(t, 0, wire.Duration(0))
}
