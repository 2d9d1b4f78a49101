package service

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Election is one election of workers.
type Election struct {
	Group string
	Name  string
	State model.ElectionState
	// Leader holds it now, "" for nobody.
	Leader string
	// Epoch is the number of the newest term; it only grows.
	Epoch uint64
	TTL   time.Duration
	// Remaining is the rest of the lease by this replica's clock: 0 when nobody holds it.
	Remaining  time.Duration
	AcquiredAt time.Time
	RenewedAt  time.Time
	// EndedAt is when the newest term ended, zero while it is held.
	EndedAt time.Time
	// Version changes with the holder and with the end of a term, and not at a renewal.
	Version string
}

// AcquireRequest asks once for an election.
type AcquireRequest struct {
	Group    string
	Name     string
	Identity string
	TTL      time.Duration
	// GroupInBody is as in Term.
	GroupInBody bool
}

// Term names what a holder says that it holds.
type Term struct {
	Group    string
	Name     string
	Identity string
	Epoch    uint64
	// GroupInBody: only the body of the request named Group. See rules.ElectionOf.
	GroupInBody bool
}

// ElectionQuery filters and pages elections. Order is by group, then name.
type ElectionQuery struct {
	Page
	Group string
	// Identity keeps those that it holds.
	Identity string
	State    []model.ElectionState
	// ByState orders by the position in State first.
	ByState bool
}
