package model

import (
	"fmt"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// Member is one declared subscription with a record of its own, so that it can be added and removed at run time.
type Member struct {
	Subscription string `json:"subscription"`
	// Config is compact JSON with sorted keys, or "" for none.
	Config string `json:"config,omitempty"`
}

// MemberEdit adds, changes and removes members of one group.
type MemberEdit struct {
	Put    []Member
	Remove []string
}

// Len returns the number of subscriptions that the edit adds, changes or removes.
func (e MemberEdit) Len() int { return len(e.Put) + len(e.Remove) }

// MemberCounts is the effect of a MemberEdit.
type MemberCounts struct{ Added, Changed, Removed int }

const (
	maxConfigBytes   = 1 << 10
	maxEditedMembers = 1000
)

// CheckMember validates a member that a request names in its path.
func (l Limits) CheckMember(m Member) error {
	var wrong FieldErrors
	l.checkID(&wrong, "/name", m.Subscription)
	checkNotRange(&wrong, "/name", m)
	checkConfig(&wrong, "/config", m)
	return wrong.Err()
}

// checkNotRange rejects a name that the commands and the API would interpret as a range, such as a-{1..3}.
func checkNotRange(wrong *FieldErrors, pointer string, m Member) {
	r, err := ranges.Parse(m.Subscription)
	if name, _ := r.Member(0); err != nil || name != m.Subscription {
		wrong.Add(pointer, fmt.Sprintf("is %.80q, which looks like a range; add each name by itself", m.Subscription))
	}
}

func checkConfig(wrong *FieldErrors, pointer string, m Member) {
	if len(m.Config) > maxConfigBytes {
		wrong.Add(pointer, fmt.Sprintf("of %.80q has %d bytes; it may have %d. Put a reference there",
			m.Subscription, len(m.Config), maxConfigBytes))
	}
}

// CheckMemberEdit validates an edit, and returns all invalid fields in one *InvalidError.
func (l Limits) CheckMemberEdit(group string, e MemberEdit) error {
	if e.Len() > maxEditedMembers {
		return Invalid("/put", fmt.Sprintf("and /remove have %d names; they may have %d", e.Len(), maxEditedMembers))
	}
	var wrong FieldErrors
	l.checkID(&wrong, "/group", group)
	seen := make(map[string]bool, e.Len())
	checkName := func(pointer, name string) {
		l.checkID(&wrong, pointer, name)
		if seen[name] {
			wrong.Add(pointer, fmt.Sprintf("repeats %.80q", name))
		}
		seen[name] = true
	}
	for i, m := range e.Put {
		checkName("/put/"+strconv.Itoa(i)+"/subscription", m.Subscription)
		checkNotRange(&wrong, "/put/"+strconv.Itoa(i)+"/subscription", m)
		checkConfig(&wrong, "/put/"+strconv.Itoa(i)+"/config", m)
	}
	for i, name := range e.Remove {
		checkName("/remove/"+strconv.Itoa(i), name)
	}
	return wrong.Err()
}

// CheckListed validates one subscription of a request's list.
func (l Limits) CheckListed(wrong *FieldErrors, pointer string, m Member, isMember bool) {
	l.checkID(wrong, pointer+"/subscription", m.Subscription)
	if isMember {
		checkNotRange(wrong, pointer+"/subscription", m)
		checkConfig(wrong, pointer+"/config", m)
	}
}
