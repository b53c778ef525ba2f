package myelin

import (
	"context"
	"sync"
	"time"
)

const (
	// drainDefault is how long Close waits for running handlers and jobs.
	drainDefault = 10 * time.Second
	// reportsMax is the time that the agent gets after a drain, to pass on the last results.
	reportsMax = 3 * time.Second
)

// A drain counts the messages that a connection has taken and not handled.
type drain struct {
	mutex   sync.Mutex
	isBegun bool
	open    sync.WaitGroup
}

// admit counts a message until open.Done, unless the program is closing.
func (d *drain) admit() bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if !d.isBegun {
		d.open.Add(1)
	}
	return !d.isBegun
}

func (d *drain) hasBegun() bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.isBegun
}

// begin admits nothing more. The result is closed when all that was admitted has been handled.
func (d *drain) begin() <-chan struct{} {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.isBegun = true
	idle := make(chan struct{})
	go func() {
		d.open.Wait()
		close(idle)
	}()
	return idle
}

// drain takes no more work, and waits at most this long for the handlers and jobs that run.
func (a *Agent) drain(limit time.Duration) {
	c := a.only
	if a.reconnector != nil {
		c = a.reconnector.connection()
	}
	ctx, cancel := context.WithTimeout(c.ctx, limit)
	defer cancel()
	idle := c.drain.begin()
	var workers sync.WaitGroup
	a.workers.Range(func(_, worker any) bool {
		workers.Add(1)
		go func() {
			defer workers.Done()
			worker.(*Worker).closeWithin(limit)
		}()
		return true
	})
	workers.Wait()
	select {
	case <-idle:
	case <-ctx.Done():
	}
}
