// Package deploys keeps the history of watched workers' rollouts, and judges them. It only informs people: it controls
// nothing, and raises no alarm. Package placement has the rollouts of placed work.
package deploys

import "github.com/coordsvc/coordsvc/internal/model"

// Rules has the rules that depend on settings.
type Rules struct{ *model.Config }
