package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/coordsvc/coordsvc/internal/cli"
)

func main() { os.Exit(run()) }

func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // so that a second signal ends the process at once
	process := cli.Process{
		Args: os.Args[1:], Environ: os.Environ(), Stdout: os.Stdout, Stderr: os.Stderr, Build: buildInfo(),
	}
	return cli.Run(ctx, process, buildTimeCommands()...)
}
