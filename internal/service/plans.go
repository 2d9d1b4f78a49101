package service

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Plan is a distribution of what nobody serves over who could: a proposal until somebody applies it.
type Plan struct {
	ID       string         `json:"id"`
	Group    string         `json:"group"`
	Strategy model.Strategy `json:"strategy"`
	// Choices say for each subscription who is to take it over, and why.
	Choices []model.Choice `json:"choices"`
	// Omitted counts the subscriptions beyond what one plan takes.
	Omitted   int       `json:"omitted,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	// ExpiresAt is until when it can be applied.
	ExpiresAt time.Time `json:"expires_at"`
	AppliedAt time.Time `json:"applied_at,omitzero"`
	// AssignmentIDs are what it was turned into.
	AssignmentIDs []string `json:"assignment_ids,omitempty"`
	// Basis is what the choices rest on, as model.Basis has it.
	Basis string `json:"basis"`
}

// PlanRequest asks for a plan.
type PlanRequest struct {
	Group    string
	Strategy model.Strategy
}

// AutoAssign is what a group opted in to: what nobody takes over is assigned by a strategy, after a while.
type AutoAssign struct {
	Strategy model.Strategy
	// After is how long a subscription is left to whoever claims it.
	After time.Duration
}
