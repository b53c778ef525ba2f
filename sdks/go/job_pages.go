package myelin

import (
	"context"
	"sync"
)

// jobPages reads the events of a job. After a restart of the agent, it goes on behind the last one.
type jobPages struct {
	agent      *Agent
	parameters map[string]any
	// ctx also ends with close, if the agent reconnects.
	ctx  context.Context
	stop context.CancelCauseFunc

	mutex  sync.Mutex
	values *Values
}

func openJobPages(ctx context.Context, agent *Agent, parameters map[string]any) (*jobPages, error) {
	p := &jobPages{agent: agent, parameters: parameters, ctx: ctx, stop: func(error) {}}
	if agent.reconnector != nil {
		p.ctx, p.stop = context.WithCancelCause(ctx)
	}
	if err := agent.reconnector.resume(p.ctx, p.open); err != nil {
		p.stop(err)
		return nil, err
	}
	return p, nil
}

func (p *jobPages) open() error {
	values, err := p.agent.Follow(p.ctx, "job-events", p.parameters)
	if err == nil {
		p.mutex.Lock()
		defer p.mutex.Unlock()
		p.values = values
	}
	return err
}

func (p *jobPages) next() ([]JobEvent, error) {
	var page JobEventsResult
	isInterrupted := false
	err := p.agent.reconnector.resume(p.ctx, func() error {
		if isInterrupted {
			if err := p.open(); err != nil {
				return err
			}
		}
		isInterrupted = true
		return p.values.Next(&page)
	})
	if err == context.Canceled && context.Cause(p.ctx) == errStopped {
		err = errStopped
	}
	if count := len(page.Events); count > 0 {
		p.parameters["after"] = page.Events[count-1].Cursor
	}
	return page.Events, err
}

func (p *jobPages) close() {
	p.mutex.Lock()
	values := p.values
	p.mutex.Unlock()
	values.Close()
	p.stop(errStopped)
}
