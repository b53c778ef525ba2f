package myelin

import (
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"
)

// exitMax is how long a full queue takes at the minimum rate. An agent ends by itself once its last
// messages have arrived or stand still.
const exitMax = 20 * time.Minute

// Limits are message types and peers to which a program is limited. A type that ends in * stands for
// all that begin like it. Nil means no limit.
type Limits struct {
	Types []string
	Peers []string
}

// Dial connects with a running agent. The path is that of door.sock in its home, or what its owner
// has chosen. The connection ends with the agent; [DialReconnecting] outlives it.
func Dial(ctx context.Context, path string, limits Limits) (*Agent, error) {
	c, err := dial(ctx, nil, path, "", limits)
	if err != nil {
		return nil, err
	}
	return agentOn(c), nil
}

func dial(ctx, life context.Context, path, program string, limits Limits) (*connection, error) {
	socket, err := (&net.Dialer{}).DialContext(ctx, "unix", path)
	if err != nil {
		return nil, &Error{Code: CodeClosed, Message: err.Error(), Kind: "recoverable"}
	}
	var options []Option
	if limits.Types != nil {
		options = append(options, With("types", limits.Types))
	}
	if limits.Peers != nil {
		options = append(options, With("peers", limits.Peers))
	}
	return open(ctx, life, socket, program, options)
}

// Start starts an agent for this program, which ends with it. The flags are those of the command
// myelin door, such as --home. The environment variable MYELIN_COMMAND may name another command.
func Start(ctx context.Context, flags ...string) (*Agent, error) {
	command := strings.Fields(os.Getenv("MYELIN_COMMAND"))
	if len(command) == 0 {
		command = []string{"myelin"}
	}
	words := append(append(command[1:], "door"), flags...)
	process := exec.Command(command[0], words...)
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	if err != nil {
		return nil, startFailure(err)
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return nil, startFailure(err)
	}
	if err := process.Start(); err != nil {
		return nil, startFailure(err)
	}
	c, err := open(ctx, nil, &child{output, input, process}, "", nil)
	if CodeOf(err) == CodeClosed {
		return nil, &Error{Code: CodeClosed, Message: "the agent did not start; its output says why", Kind: "usage"}
	}
	if err != nil {
		return nil, err
	}
	return agentOn(c), nil
}

func startFailure(cause error) error {
	return &Error{Code: CodeClosed, Message: cause.Error(), Kind: "usage"}
}

// child is an agent that this program has started. It ends when its standard input does.
type child struct {
	io.Reader
	io.WriteCloser
	process *exec.Cmd
}

func (c *child) Close() error {
	if err := c.WriteCloser.Close(); err != nil {
		// It is closed already, and waited for elsewhere.
		return nil
	}
	late := time.AfterFunc(exitMax, func() { _ = c.process.Process.Kill() })
	defer late.Stop()
	return c.process.Wait()
}
