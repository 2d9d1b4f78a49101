package api

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/coordinator"
)

// subject is the group and the worker that a request is about. Without a group, the request is about all groups.
type subject struct {
	group, instance string
	// election is the election's name if instance is a candidate in it. A candidate need not be a registered worker.
	election string
}

// subjectOf extracts the group and the instance from a generated request object, at the places that the binding names.
func (a *API) subjectOf(b *contract.Binding, request any) (subject, error) {
	if b.Record == "" {
		return subject{
			group: cmp.Or(textField(request, b.Group), b.Default), instance: textField(request, b.Instance),
		}, nil
	}
	if b.Record == "election" {
		return a.subjectOfElection(request)
	}
	switch id := textField(request, "path.id"); b.Record {
	case "claim":
		c, err := a.reader.ClaimByID(id)
		return subject{group: c.Group, instance: c.Holder}, err
	case "assignment":
		x, err := a.reader.AssignmentByID(id)
		return subject{group: x.Group, instance: x.Target}, err
	case "orphan":
		o, err := a.reader.Orphan(id)
		return subject{group: o.Group, instance: o.InstanceID}, err
	case "plan":
		p, err := a.reader.PlanByID(id)
		return subject{group: p.Group}, err
	case "incident":
		r, err := a.reader.Incident(id)
		return subject{group: r.Group}, err
	case "silence":
		s, err := a.opts.Webhooks.Silence(id)
		return subject{group: s.Group}, err
	}
	return subject{}, fmt.Errorf("x-coordsvc-binding names the unknown record %q", b.Record)
}

func (a *API) subjectOfElection(request any) (subject, error) {
	group := new(textField(request, "query.group"))
	name := textField(request, "path.name")
	t := coordinator.Lease{}
	err := errors.New("the body names no candidate")
	switch body := reflect.ValueOf(request).FieldByName("Body").Interface().(type) {
	case *apigen.AcquireRequest:
		t, err = parseCandidate(group, body.Group, name, body.Identity)
	case *apigen.TermRequest:
		t, err = parseLease(group, name, body)
	}
	return subject{group: t.Election().Group, instance: t.Identity, election: name}, err
}

// textField returns a request's string field, or "" if it is absent. It panics if openapi.yaml names a field that does
// not exist, so that the request gets 500 and no access.
func textField(request any, source string) string {
	in, name, _ := strings.Cut(source, ".")
	part := reflect.ValueOf(request)
	switch in {
	case "":
		return ""
	case "query":
		part = part.FieldByName("Params")
	case "body":
		part = part.FieldByName("Body").Elem()
		if !part.IsValid() {
			return ""
		}
	}
	if value := jsonField(part, name); !value.IsZero() {
		return reflect.Indirect(value).String()
	}
	return ""
}
