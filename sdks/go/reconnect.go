package myelin

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// returnMax is how long a new call waits for an agent that is away.
	returnMax = 10 * time.Second
	// redialPause lies between two attempts to reach the agent.
	redialPause = 100 * time.Millisecond
	// restorePause lies between two attempts to open what the agent has refused or ended.
	restorePause = time.Second
)

// DialReconnecting is like [Dial] for a program that outlives restarts of its agent. Whenever the
// connection ends, it dials the same path again and restores listeners and workers, until Close.
//
// A call in flight then fails, and is never sent again. A new call waits 10 s for the agent, and then
// fails with [CodeAbsent]. [Job.Result] and [Parts.Next] resume. The logger gets each loss, return and
// refused restoration; nil means [slog.Default].
func DialReconnecting(ctx context.Context, path string, limits Limits, logger *slog.Logger) (*Agent, error) {
	if logger == nil {
		logger = slog.Default()
	}
	limits = Limits{Types: slices.Clone(limits.Types), Peers: slices.Clone(limits.Peers)}
	r := &reconnector{path: path, limits: limits, logger: logger.With("socket", path), changed: make(chan struct{})}
	r.ctx, r.stop = context.WithCancelCause(context.Background())
	first, err := dial(ctx, r.ctx, path, "", limits)
	if err != nil {
		r.stop(err)
		return nil, err
	}
	r.current = first
	go r.run(first)
	agent := agentOn(first)
	agent.only, agent.reconnector = nil, r
	return agent, nil
}

// A restorable is a listener or a worker.
type restorable interface {
	// restore opens it on the connection, unless it is open or the program has closed it.
	restore(*connection) error
	// finish ends it for good.
	finish(error)
}

type registration struct {
	restorable
	name string
	// refusal is the one that was logged last.
	refusal string
}

// A reconnector replaces a connection that has ended.
type reconnector struct {
	path   string
	limits Limits
	logger *slog.Logger
	ctx    context.Context
	stop   context.CancelCauseFunc

	mutex   sync.Mutex
	current *connection
	// changed is closed when current is replaced.
	changed    chan struct{}
	registered []*registration
}

func (r *reconnector) reach(ctx context.Context) (*connection, error) {
	var late *time.Timer
	for {
		r.mutex.Lock()
		c, changed := r.current, r.changed
		r.mutex.Unlock()
		if c.ctx.Err() == nil {
			return c, nil
		}
		if late == nil {
			late = time.NewTimer(returnMax)
			defer late.Stop()
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-r.ctx.Done():
			return nil, context.Cause(r.ctx)
		case <-late.C:
			message := "the agent at " + r.path + ` has ended, so nothing was sent; start it with "myelin up"`
			return nil, &Error{Code: CodeAbsent, Message: message, Kind: "recoverable"}
		}
	}
}

func (r *reconnector) register(name string, one restorable) {
	if r == nil {
		return
	}
	r.mutex.Lock()
	r.registered = append(r.registered, &registration{restorable: one, name: name})
	r.mutex.Unlock()
	if r.ctx.Err() != nil {
		one.finish(context.Cause(r.ctx))
	}
}

func (r *reconnector) unregister(one restorable) {
	if r == nil {
		return
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.registered = slices.DeleteFunc(r.registered, func(other *registration) bool { return other.restorable == one })
}

func (r *reconnector) registrations() []*registration {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return slices.Clone(r.registered)
}

// resume repeats an operation that only reads, for as long as restarts of the agent interrupt it.
func (r *reconnector) resume(ctx context.Context, read func() error) error {
	for {
		err := read()
		if r == nil || r.ctx.Err() != nil || !isInterruption(err) {
			return err
		}
		if !sleep(ctx, redialPause) {
			return ctx.Err()
		}
	}
}

func (r *reconnector) connection() *connection {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.current
}

func (r *reconnector) close() {
	r.stop(errClosed)
	_ = r.connection().close()
	for _, one := range r.registrations() {
		one.finish(errClosed)
	}
}

func (r *reconnector) run(c *connection) {
	for {
		for sleep(c.ctx, restorePause) {
			r.restore(c)
		}
		_ = c.close()
		if r.ctx.Err() != nil {
			return
		}
		r.logger.Warn("the agent has ended; reconnecting", "reason", context.Cause(c.ctx))
		before := c.greeting.Agent
		if c = r.redial(c.greeting.Program); c == nil {
			return
		}
		// First, so that the calls that wait find their handlers.
		r.restore(c)
		r.mutex.Lock()
		r.current = c
		close(r.changed)
		r.changed = make(chan struct{})
		r.mutex.Unlock()
		if c.greeting.Agent != before {
			r.logger.Warn("the agent is back with another id", "agent", c.greeting.Agent)
		} else if c.ctx.Err() == nil {
			r.logger.Info("the agent is back")
		}
	}
}

// redial returns nil after Close.
func (r *reconnector) redial(program string) *connection {
	refusal := ""
	for sleep(r.ctx, redialPause) {
		c, err := dial(r.ctx, r.ctx, r.path, program, r.limits)
		if err == nil {
			return c
		}
		r.report("the connection", err, &refusal)
	}
	return nil
}

func (r *reconnector) restore(c *connection) {
	for _, one := range r.registrations() {
		if err := one.restore(c); c.ctx.Err() == nil {
			r.report(one.name, err, &one.refusal)
		}
	}
}

// report logs a refusal once for as long as it stays the same.
func (r *reconnector) report(name string, err error, last *string) {
	if err == nil {
		*last = ""
	} else if r.ctx.Err() == nil && !isInterruption(err) && err.Error() != *last {
		*last = err.Error()
		r.logger.Error("the agent refuses to restore "+name+"; trying again", "reason", err)
	}
}

// isInterruption says whether the agent is away or shutting down.
func isInterruption(err error) bool {
	code := CodeOf(err)
	return code == CodeAbsent || strings.HasSuffix(code, "_CLOSED")
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
