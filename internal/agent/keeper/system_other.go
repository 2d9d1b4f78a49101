//go:build !linux

package keeper

import "syscall"

func adoptOrphans() {}

func signalAtParentsDeath(*syscall.SysProcAttr, syscall.Signal) {}

// outlivesChildren reports whether the program's process group still has a member.
func outlivesChildren(group int) bool { return syscall.Kill(-group, 0) == nil }

func findStrays(int) []stray { return nil }
