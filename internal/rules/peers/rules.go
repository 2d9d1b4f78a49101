package peers

import (
	"github.com/coordsvc/coordsvc/internal/model"
)

// Rules has the rules that depend on settings.
type Rules struct{ *model.Config }
