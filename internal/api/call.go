package api

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
)

// applyContract is the middleware of the generated server. It applies openapi.yaml's rules for access, auditing and
// query parameters.
func (a *API) applyContract(next apigen.StrictHandlerFunc, operation string) apigen.StrictHandlerFunc {
	return func(c echo.Context, request any) (any, error) {
		if err := a.authorizeRouted(c, operation, request); err != nil {
			return nil, err
		}
		if err, is := c.Get(nearMissKey).(error); is {
			return nil, err
		}
		r := a.withAuditInfo(c.Request(), operation)
		c.SetRequest(r.WithContext(context.WithValue(r.Context(), responseHeaderKey{}, c.Response().Header())))
		if params := reflect.ValueOf(request).FieldByName("Params"); params.IsValid() {
			if err := a.checkParameters(operation, params); err != nil {
				return nil, err
			}
			if wait := jsonField(params, "wait"); wait.IsValid() && !wait.IsNil() {
				return a.longPoll(c, wait.Elem().String(), func() (any, error) { return next(c, request) })
			}
		}
		return next(c, request)
	}
}

// checkParameters rejects a filter value outside its enumeration, which would silently match nothing. It also rejects
// an empty filter, which would match everything, and a limit of 0, which would be taken for the default.
func (a *API) checkParameters(operation string, params reflect.Value) error {
	call := a.opts.Spec.Calls[operation]
	for _, p := range call.Parameters {
		given := reflect.Indirect(jsonField(params, p.Name))
		schema := p.Schema
		if !given.IsValid() {
			continue
		}
		if p.Name == "limit" && given.IsZero() {
			return model.Invalid("/limit", "is 0; it must be from 1 to 1000")
		}
		isFilter := p.Name == "group" || p.Name == "instance_id" || p.Name == "subscription"
		if isFilter && strings.TrimSpace(given.String()) == "" && forOperators(call) {
			return model.Invalid("/"+p.Name, "is empty; set it or leave it out")
		}
		if schema.Items != nil {
			schema = schema.Items
		} else {
			given = reflect.ValueOf([]string{given.String()})
		}
		allowed := schema.Enum
		for _, v := range given.Seq2() {
			if len(allowed) > 0 && !slices.Contains(allowed, v.String()) {
				return model.Invalid("/"+p.Name, fmt.Sprintf("%q is none of %s", v, strings.Join(allowed, ", ")))
			}
		}
	}
	return nil
}

// jsonField returns the field of a generated struct that has a JSON name, or the zero Value if there is none.
func jsonField(of reflect.Value, name string) reflect.Value {
	for field, value := range of.Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key == name {
			return value
		}
	}
	return reflect.Value{}
}
