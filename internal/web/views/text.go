package views

import (
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
)

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func zone(local bool) string {
	if local {
		return "local"
	}
	return "utc"
}

// connState and connText are what the connection mark says until the script knows better: without script
// the page reloads itself.
func connState(refresh bool) string {
	if refresh {
		return "reload"
	}
	return "paused"
}

func connText(refresh bool) string {
	if refresh {
		return "Every 15 s"
	}
	return "Paused"
}

// reloadAfter is in seconds. What an action did is not reloaded away before it can be read.
func reloadAfter(p Page) string {
	if p.Result != nil {
		return "60"
	}
	return "15"
}

func goodBad(ready bool) string {
	if ready {
		return "good"
	}
	return "bad"
}

func partTitle(p model.PartHealth) string {
	t := p.Name + " (" + p.Kind + "): "
	if p.Ready {
		return t + "ready"
	}
	return t + p.Reason
}

func count(n int) string { return strconv.Itoa(n) }
