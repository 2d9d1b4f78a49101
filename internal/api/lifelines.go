package api

import (
	"cmp"
	"context"
	"math"
	"net/netip"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

type socketKey struct{}

// OpenLifeline passes the caller's socket address to the handler. An address from a proxy's header has the port 0.
func (r *routes) OpenLifeline(c echo.Context) error {
	in := c.Request()
	socket, _ := netip.ParseAddrPort(in.RemoteAddr) // on error this is the zero address, which matches no caller
	c.SetRequest(in.WithContext(context.WithValue(in.Context(), socketKey{}, socket)))
	return r.ServerInterface.OpenLifeline(c)
}

// OpenLifeline only builds the response. The replica that holds the worker's connection then watches it: see
// cluster/lifeline.go.
func (h *handlers) OpenLifeline(
	ctx context.Context, r apigen.OpenLifelineRequestObject,
) (apigen.OpenLifelineResponseObject, error) {
	var wrong wire.Fields
	line := apigen.OpenLifeline200JSONResponse{
		Group: wrong.Group(r.Body.Group), InstanceID: r.Body.InstanceID, Incarnation: r.Body.Incarnation,
	}
	ip, err := netip.ParseAddr(r.Body.LocalIP)
	if err != nil {
		wrong.Add("/local_ip", "must be an IP address, such as 10.0.3.17 or fd00::17")
	}
	if r.Body.LocalPort < 1 || r.Body.LocalPort > math.MaxUint16 {
		wrong.Add("/local_port", "must be from 1 to 65535")
	}
	who := model.PeerKey{Group: line.Group, InstanceID: line.InstanceID}
	if err := cmp.Or(wrong.Err(), h.service.CheckLifeline(who, line.Incarnation)); err != nil {
		return nil, err
	}
	socket, _ := ctx.Value(socketKey{}).(netip.AddrPort)
	// As16 leaves out the zone, which each machine names for itself.
	line.Direct = ip.As16() == socket.Addr().As16() && r.Body.LocalPort == int(socket.Port())
	h.service.LifelineOpened(ctx, who, line.Incarnation, line.Direct)
	return line, nil
}
