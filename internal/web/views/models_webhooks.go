package views

// SilenceRow is one silence.
type SilenceRow struct {
	ID, What, Reason, Silenced string
	Until                      Instant
	Actions                    []ActionLink
}

// EndpointRow is one endpoint.
type EndpointRow struct {
	ID, URL, Href, Description string
	Status                     Status
	// Reason is why it is disabled; Since is when that, or its failing, began.
	Reason string
	Since  *Instant
	// Events are the patterns of types, Groups the groups that it is narrowed to.
	Events, Groups string
	// Pending and Dead are "" for none.
	Delivered, Pending, Dead string
	// Next is the next attempt.
	Next *Instant
}

// EndpointDetail is all that is shown of one endpoint.
type EndpointDetail struct {
	Part             string
	Row              EndpointRow
	Facts            []Fact
	Patterns, Groups []string
	Headers          []Fact
	// Actions are what can be done to it.
	Actions []ActionLink
}

// DeliveryRow is one delivery.
type DeliveryRow struct {
	ID, Name, Href, Event string
	Test                  bool
	Status                Status
	Cause                 string
	// Last is the outcome of the newest attempt, "" before the first.
	Last           string
	LastOK         bool
	Attempts       string
	Created        Instant
	Next, Finished *Instant
}

// DeliveryDetail is one delivery with its attempts, newest first.
type DeliveryDetail struct {
	Part, URL string
	Row       DeliveryRow
	Facts     []Fact
	Attempts  []AttemptRow
	// More counts attempts that are not kept.
	More string
	Body string
	// Actions are what can be done to it.
	Actions []ActionLink
}

// AttemptRow is one request to an endpoint.
type AttemptRow struct {
	At       Instant
	Text     string
	Good     bool
	Duration string
	// RetryAfter is what the receiver asked for.
	RetryAfter      string
	Error, Response string
}
