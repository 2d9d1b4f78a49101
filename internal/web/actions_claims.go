package web

import (
	"context"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

func (s *site) releaseLink(v view, c *coordinator.Claim) []views.ActionLink {
	return s.link("Release", "release", v, one(paramClaim, c.ID), true)
}

// askRelease takes a claim from its holder.
func (s *site) askRelease(f *form) (*question, error) {
	c, err := s.Service.ClaimByID(f.values.Get(paramClaim))
	if err != nil {
		return nil, missing(err, "No such claim", "It has ended, or a newer claim has replaced it.")
	}
	q := &question{seen: digest(c.ID, strconv.FormatBool(c.Ready))}
	q.page = views.Confirm{
		Before: "Release the claim on ", Name: c.Subscription, Group: c.Group, After: "?", Button: "Release",
		Danger: true,
		Facts: []views.Fact{
			{Name: "Holder", Text: c.Holder},
			{Name: "Claimed", At: new(ageOf(s.Now(), c.ClaimedAt)), Age: true},
			{Name: "Fencing token", Text: decimal(c.Token)},
		},
		Consequences: []views.Sentence{
			sentence(words("Any peer can claim the subscription then, and gets a larger fencing token.")),
		},
	}
	if c.Ready {
		q.page.Warning = sentence(named(c.Holder), words(" may have started without reporting it. This does not stop it."))
	}
	if c.State != model.ClaimActive {
		q.already = alreadySo("The claim on "+short(c.Subscription)+" has ended already", "")
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := s.Service.ReleaseClaim(ctx, c.ID)
		return outcome{result: done("The claim on " + short(c.Subscription) + " is released"), objects: 1}, err
	}
	return q, nil
}
