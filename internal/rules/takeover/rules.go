package takeover

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
)

// Rules has the rules that depend on settings.
type Rules struct{ *model.Config }

func (r Rules) peers() peers.Rules { return peers.Rules{Config: r.Config} }
