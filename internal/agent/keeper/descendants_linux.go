package keeper

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// descendants returns this process's descendants, parents before their children. It can miss one while others exit, so
// callers search again.
func descendants() []process {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil // the numbers in /proc belong to another namespace
	}
	if _, err := os.Stat("/proc/thread-self/children"); err != nil { // a kernel without CONFIG_PROC_CHILDREN
		all := childrenOfAll()
		return descendantsOf(os.Getpid(), func(parent int) []process { return all[parent] })
	}
	return descendantsOf(os.Getpid(), listedChildren)
}

func descendantsOf(root int, childrenOf func(parent int) []process) (found []process) {
	seen := map[int]bool{root: true} // a reused pid must not create a cycle
	add := func(parent, top int) {
		for _, p := range childrenOf(parent) {
			if !seen[p.pid] {
				seen[p.pid] = true
				p.top = cmp.Or(top, p.pid)
				found = append(found, p)
			}
		}
	}
	add(root, 0)
	for i := 0; i < len(found); i++ { //nolint:intrange // the list grows
		add(found[i].pid, found[i].top)
	}
	return found
}

// listedChildren reads the kernel's lists of a process's children, of which each thread has one.
func listedChildren(parent int) (children []process) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", parent)) // the process may have exited
	for _, thread := range threads {
		list, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/children", parent, thread.Name()))
		for pid := range strings.FieldsSeq(string(list)) {
			if p, exists := readProcess(pid); exists && p.parent == parent {
				children = append(children, p)
			}
		}
	}
	return children
}

// childrenOfAll reads every process on the host, and returns them by their parents.
func childrenOfAll() map[int][]process {
	children := map[int][]process{}
	names, _ := os.ReadDir("/proc") // descendants has just read from it
	for _, name := range names {
		if p, exists := readProcess(name.Name()); exists {
			children[p.parent] = append(children[p.parent], p)
		}
	}
	return children
}

// readProcess does not use the library procfs, because its imports would be initialised in every keeper.
func readProcess(pid string) (p process, exists bool) {
	var err error
	if p.pid, err = strconv.Atoi(pid); err != nil {
		return process{}, false
	}
	stat, _ := os.ReadFile("/proc/" + pid + "/stat") // the process may have exited
	afterName := stat[bytes.LastIndexByte(stat, ')')+1:]
	var state string
	_, err = fmt.Sscan(string(afterName), &state, &p.parent, &p.group, &p.session)
	p.ended = state == "Z"
	return p, err == nil
}
