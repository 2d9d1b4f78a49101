//go:build !linux

package keeper

import "syscall"

func adoptOrphans() {}

type deadMansSwitch struct{}

func (deadMansSwitch) arm(int, syscall.Signal) {}

// hasSurvivors reports whether the program's process group still has a member.
func hasSurvivors(group int) bool { return syscall.Kill(-group, 0) == nil }

func descendants() []process { return nil }

// IsShell is false, because only Linux tells.
func IsShell(int) bool { return false }

func pipeAt(int, int) string { return "" }
