package api

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const benchBody = `{"instance_id":"worker-0001","group":"orders","timestamp":"2026-07-27T12:00:00.123456+00:00",` +
	`"subscriptions":["order-projection","inventory-sync","billing-export"],"in_flight_count":5,"is_leader":false,` +
	`"load_factor":0.75}`

// BenchmarkDecodeHeartbeat compares package wire with encoding/json on one body.
func BenchmarkDecodeHeartbeat(b *testing.B) {
	data := []byte(benchBody)
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if err := wire.DecodeHeartbeat(data, new(model.Heartbeat)); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("encoding-json", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			var hb yardstick
			if err := json.Unmarshal(data, &hb); err != nil {
				b.Fatal(err)
			}
		}
	})
}

type yardstick struct {
	InstanceID    string   `json:"instance_id"`
	Group         string   `json:"group"`
	Timestamp     string   `json:"timestamp"`
	Subscriptions []string `json:"subscriptions"`
	InFlightCount int64    `json:"in_flight_count"`
	IsLeader      bool     `json:"is_leader"`
	LoadFactor    float64  `json:"load_factor"`
}

type discardWriter struct {
	header http.Header
	status int
}

func (w *discardWriter) Header() http.Header         { return w.header }
func (w *discardWriter) Write(p []byte) (int, error) { return len(p), nil }
func (w *discardWriter) WriteHeader(status int)      { w.status = status }
