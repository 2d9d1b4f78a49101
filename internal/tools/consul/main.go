// Command consul is a minimal build of Consul's agent for the tests, without the client commands.
package main

import (
	"os"

	"github.com/hashicorp/consul/command/agent"
	"github.com/hashicorp/consul/command/cli"
	base "github.com/mitchellh/cli"
)

func main() {
	out := &cli.BasicUI{BasicUi: base.BasicUi{Writer: os.Stdout, ErrorWriter: os.Stderr}}
	os.Exit(agent.New(out).Run(os.Args[1:]))
}
