package views

// Workloads compares what should run with what does.
type Workloads struct {
	Part      string
	ShowGroup bool
	Groups    []WorkloadRow
	// Missing has the paused ones too. MissingShown counts the rows here and in all.
	Missing      []MissingRow
	MissingShown string
	Behind       []LagRow
}

// WorkloadRow counts the subscriptions of one group. Missing and Paused are "" for none.
type WorkloadRow struct {
	ID, Group, Href                   string
	Declared, Served, Missing, Paused string
	// Alarmed: some have been missing for too long.
	Alarmed bool
}

// MissingRow is a declared subscription that does not run.
type MissingRow struct {
	ID, Name, Group, Why string
	Status               Status
	Since                Instant
	// Until is the end of its pause or wait.
	Until   *Instant
	Workers Owners
}

// LagRow is a subscription that is behind.
type LagRow struct {
	ID, Name, Group  string
	Worker           Owners
	Behind, Position string
	StalledSince     *Instant
	Curve            *Spark
}

// Successor is what one worker would take over. Without a Worker, none has room for it.
type Successor struct {
	Worker Owners
	Subs   []string
}
