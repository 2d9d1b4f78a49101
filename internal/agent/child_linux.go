package agent

import (
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// attributes: a group of its own, which has the terminal if there is one, and a SIGTERM when the agent dies.
func attributes(stdin io.Reader) *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	if f, ok := stdin.(*os.File); ok {
		if _, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS); err == nil {
			a.Foreground = true
			a.Ctty = int(f.Fd())
		}
	}
	return a
}
