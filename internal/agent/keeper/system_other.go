//go:build !linux

package keeper

import "syscall"

func adoptOrphans() {}

type fuse struct{}

func (fuse) arm(int, syscall.Signal) {}

func (fuse) disarm() {}

// outlivesChildren reports whether the program's process group still has a member.
func outlivesChildren(group int) bool { return syscall.Kill(-group, 0) == nil }

func descendants() []process { return nil }
