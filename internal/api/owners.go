package api

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) GetOwners(
	ctx context.Context, r apigen.GetOwnersRequestObject,
) (apigen.GetOwnersResponseObject, error) {
	switch p := r.Params; {
	case p.Wait == nil:
		return ownersResponse{h.reader.Owners(r.Group)}, nil
	case p.Version == nil || *p.Version < 0:
		return nil, model.Invalid("/version", "is needed for wait; send that of the last answer, or 0")
	default:
		return ownersResponse{h.reader.AwaitOwners(ctx, r.Group, uint64(*p.Version))}, nil
	}
}

// ownersResponse is the list of owners, which is encoded once and then sent to every client that routes by it.
type ownersResponse struct{ *query.Owners }

func (r ownersResponse) VisitGetOwnersResponse(w http.ResponseWriter) error {
	w.Header().Set("Content-Type", "application/json")
	_, err := w.Write(r.Encoded(encodeOwners))
	return err
}

func encodeOwners(o *query.Owners) []byte {
	body := apigen.Owners{Version: toInt64(o.Version), Owners: mapSlice(o.Owners, func(of query.Owner) apigen.Owner {
		return apigen.Owner{InstanceID: of.InstanceID, Address: orNull(of.Address), Subscriptions: of.Subscriptions}
	})}
	text, _ := json.Marshal(body, jsontext.AllowInvalidUTF8(true)) // encoding strings and a number cannot fail
	return text
}
