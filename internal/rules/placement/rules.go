package placement

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
)

// Rules has the rules that depend on settings.
type Rules struct{ *model.Config }

func (r Rules) peers() peers.Rules { return peers.Rules{Config: r.Config} }

func (r Rules) takeover() takeover.Rules { return takeover.Rules{Config: r.Config} }
