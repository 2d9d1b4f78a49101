package api

import "net/http"

// ProblemType is one value of a problem's type. docs/errors.md is generated from these.
type ProblemType struct {
	// Name is the part of the type after "urn:coordsvc:problem:".
	Name   string
	Status int
	Title  string
	// Cause and Retry are Markdown.
	Cause, Retry string
}

// ProblemTypes returns all problem types, sorted by status.
func ProblemTypes() []ProblemType { //nolint:funlen // a table
	return []ProblemType{
		{
			"malformed-json", http.StatusBadRequest, "The body is not valid JSON",
			"The body cannot be parsed, or it is incomplete.",
			"No.",
		},
		{
			"wrong-type", http.StatusBadRequest, "A value has the wrong type",
			"A field has the wrong JSON type.",
			"No.",
		},
		{
			"bad-parameter", http.StatusBadRequest, "A parameter cannot be read",
			"A parameter has the wrong type, is repeated or is not percent-encoded.",
			"No.",
		},
		{
			"unauthenticated", http.StatusUnauthorized, "Credentials are needed",
			"The bearer token is missing or invalid.",
			"With a valid token.",
		},
		{
			"forbidden", http.StatusForbidden, "The token does not allow it",
			"The token's scope, groups or instances do not cover the request, or coordsvc does not serve its `Host`.",
			"With another token, or with one of the token's groups as `group`. For a host, see `--allowed-hosts`.",
		},
		{
			"cross-site", http.StatusForbidden, "Cross-site requests are refused",
			"A browser sent the request from another origin, or a proxy replaced `Host`.",
			"No. Check the [proxy](details/proxies.md).",
		},
		{
			"not-found", http.StatusNotFound, "No such record",
			"The record does not exist, or was removed.",
			"No. Check the id and the `group`.",
		},
		{
			"no-such-path", http.StatusNotFound, "No such path",
			"The API has no such path.",
			"No. Check the URL and `--base-path`.",
		},
		{
			"method-not-allowed", http.StatusMethodNotAllowed, "The method is not allowed",
			"The path exists for other methods. `Allow` lists them.",
			"No.",
		},
		{
			"peer-terminated", http.StatusConflict, "The drain is over and cannot be cancelled",
			"The drain ended before the request to cancel it.",
			"No. The worker can [rejoin](integrate/claims.md#when-a-worker-comes-back).",
		},
		{
			"not-draining", http.StatusConflict, "There is no drain to cancel",
			"The peer is healthy or stale.",
			"No.",
		},
		{
			"not-stopping", http.StatusConflict, "The subscription is not stopping",
			"You forced a handover of a subscription that is not stopping.",
			"No.",
		},
		{
			"unmovable", http.StatusConflict, "The subscription cannot be moved",
			"The subscription is paused or is not placed work, or the worker cannot take it. `detail` says which.",
			"After you have removed the cause.",
		},
		{
			"not-placed", http.StatusConflict, "The peer chooses its own work",
			"You cordoned a peer that sends no `can_serve`, or whose workload has `place: false`.",
			"No. Ask it to drain.",
		},
		{
			"peer-leaving", http.StatusConflict, "The peer is leaving already",
			"The peer has already announced its shutdown.",
			"No.",
		},
		{
			"claim-held", http.StatusConflict, "Another peer holds the claim",
			"Another worker claimed the subscription first, or owns it by placement. `holder` names it.",
			"When the orphan is claimable again.",
		},
		{
			"subscription-served", http.StatusConflict, "A healthy peer serves the subscription",
			"A healthy worker reports the subscription. `holder` names it.",
			"When the subscription is an orphan.",
		},
		{
			"held", http.StatusConflict, "Claims must wait",
			"The subscription is paused or resting, or coordsvc is waiting in case its silent owner comes back.",
			"Yes, after `Retry-After`. A pause lasts until it expires or is resumed.",
		},
		{
			"ended", http.StatusConflict, "The record has already ended",
			"The claim, orphan or assignment has already ended with a different outcome.",
			"No.",
		},
		{
			"claimant-unfit", http.StatusConflict, "The claimant cannot take work over",
			"The claiming worker is stale, draining or terminated.",
			"When its heartbeat returns `healthy`.",
		},
		{
			"not-holder", http.StatusConflict, "Not, or no longer, the holder of the election",
			"The lease has ended, or the identity or epoch is wrong.",
			"No. Stop the leader's work, then acquire again.",
		},
		{
			"plan-changed", http.StatusConflict, "The plan is out of date",
			"The plan has expired, or its peers or orphans have changed.",
			"No. Make a new plan.",
		},
		{
			"workload-changed", http.StatusConflict, "The workload has changed",
			"The workload's `updated_at` differs from the request's `if_updated_at`.",
			"After you read the workload again.",
		},
		{
			"webhook-disabled", http.StatusConflict, "The webhook is disabled",
			"The delivery's webhook is disabled.",
			"After you enable the webhook.",
		},
		{
			"too-large", http.StatusRequestEntityTooLarge, "The body is too large",
			"The body exceeds `--max-body` or `--max-batch-body`.",
			"No. Send less, or raise the limit.",
		},
		{
			"unsupported-media-type", http.StatusUnsupportedMediaType, "The body must be JSON",
			"The body is not sent as plain `application/json`.",
			"No.",
		},
		{
			"invalid", http.StatusUnprocessableEntity, "A value is out of its range",
			"A value is missing or not allowed.",
			"No.",
		},
		{
			"limit-reached", http.StatusTooManyRequests, "A configured limit is reached",
			"The request would exceed a [configured](configuration.md#limits) or [fixed](limits.md#sizes) limit, " +
				"or the [rate limit](details/access.md#rate-limit).",
			"Yes, after `Retry-After`. If it persists, raise the setting.",
		},
		{
			"internal", http.StatusInternalServerError, "The service failed",
			"The service has a bug, or its store refused the change.",
			"No. Report it with the log.",
		},
		{
			"unavailable", http.StatusServiceUnavailable, "The service is unavailable",
			"There is no leader, the store is failing, or this replica is stopping.",
			"[Yes](#retries), at another replica or after `Retry-After`.",
		},
	}
}
