package myelin

import (
	"context"
	"sync"
	"time"
)

// Agent is a connection with an agent. All methods may be called from any goroutine.
type Agent struct {
	// ID is the agent id, by which peers know the agent. Like the next two fields, it is set once.
	ID string `json:"agent"`
	// Name is the name that the agent has given itself, or empty.
	Name string `json:"name"`
	// Addresses are where peers can reach the agent.
	Addresses []string `json:"addresses"`

	// One of these two is nil.
	only        *connection
	reconnector *reconnector
	// ctx ends when the agent cannot be used any more.
	ctx context.Context
	// workers has each open *workerSession as a key, and its *Worker as the value.
	workers sync.Map
}

func agentOn(c *connection) *Agent {
	return &Agent{ID: c.greeting.Agent, Name: c.greeting.Name, Addresses: c.greeting.Addresses, only: c, ctx: c.life}
}

// Close takes no more work, gives running handlers and jobs ten seconds, and ends the connection with
// everything that is open. An agent that this program has started ends, too.
func (a *Agent) Close() error { return a.CloseWithin(drainDefault) }

// CloseWithin is like [Agent.Close] with another limit. With 0, it waits for no handler.
func (a *Agent) CloseWithin(limit time.Duration) error {
	a.drain(limit)
	a.closeWorkers()
	if a.reconnector != nil {
		a.reconnector.close()
		return nil
	}
	return a.only.close()
}

// Done is closed when the connection has ended. With [DialReconnecting], only Close does that.
func (a *Agent) Done() <-chan struct{} { return a.ctx.Done() }

// reach returns the connection for a new operation.
func (a *Agent) reach(ctx context.Context) (*connection, error) {
	if a.reconnector == nil {
		return a.only, nil
	}
	return a.reconnector.reach(ctx)
}

// operate sends a frame once, and waits for the answer.
func (a *Agent) operate(ctx context.Context, f *frame, options []Option) (*frame, error) {
	c, err := a.reach(ctx)
	if err != nil {
		return nil, err
	}
	return c.operate(ctx, f, options, nil)
}
