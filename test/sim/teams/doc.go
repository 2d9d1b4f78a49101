// Package teams checks from outside that a person finds out when work stops.
//
// Each seed draws a team: its workers' habits, its scheduler and its settings. The team then lives through a few
// episodes in virtual time, each with something that the scheduler does and something that happens to coordsvc. Three
// replicas run with the real elector, writer and webhook sender, on a store whose delay can be set.
//
// The checker compares what really ran with what a chat and a ping monitor have received: see check_test.go. What
// coordsvc cannot know is in one table, in excuses_test.go, and `make teams` prints how often each row was needed.
// verdicts_test.go also reads from the service, to compare
// the verdicts on rollouts with each other and with what was deployed.
//
// figures_check_test.go compares the times of incidents and rollouts, and each group's downtime, with when the work was
// really not done. That includes work that fails, lags, stands still or is stuck: see results_test.go.
//
// Some teams start a replacement for every orphan.detected, with a receiver that fails at times. For them,
// automation_check_test.go demands that the receiver learns the truth, and that no work runs twice, too early or after
// its dismissal.
//
// In some episodes, the path to coordsvc is cut for 5 to 60 seconds: see cut_test.go.
//
// Some teams share coordsvc with up to 120 other groups, which lose a node together: see neighbours_test.go.
//
// TEAM_SEEDS and TEAM_START choose how many seeds run, and the first. A failure prints its seed and what happened, and
// with TEAM_STORY=yes and -v, each seed does. A seed fixes the team and its episodes, but not the order in which
// goroutines run.
package teams
