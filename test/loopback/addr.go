package loopback

import (
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// These ports lie between those of scripts/services and those that the system gives to outgoing connections.
const firstPort, portCount = 30000, 2700

// ReserveAddr returns a free TCP address on loopback. Until the test ends, no other test on the machine gets it, even
// while nothing listens there. The UDP port of the same number is the reservation.
func ReserveAddr(tb testing.TB) string {
	tb.Helper()
	var config net.ListenConfig
	for range 200 {
		addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(firstPort+rand.IntN(portCount))) //nolint:gosec // a port is no secret
		reservation, err := config.ListenPacket(tb.Context(), "udp", addr)
		if err != nil {
			continue
		}
		tb.Cleanup(func() { _ = reservation.Close() })
		if trial, err := config.Listen(tb.Context(), "tcp", addr); err == nil {
			stopListening(trial)
			return addr
		}
	}
	tb.Fatal("found no free port")
	return ""
}
