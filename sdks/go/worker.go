package myelin

import (
	"context"
	"encoding/json"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// leaseMsDefault is how long this process may be frozen before its jobs go to other workers.
const leaseMsDefault = 30_000

// JobHandler runs one attempt of a job, and returns its result. After an error the job is tried again,
// unless that is [Refuse]; the submitter reads its text. The context ends when the job is cancelled, its
// time is over, its lease is lost or the worker closes, and [context.Cause] has a code that says which.
type JobHandler func(ctx context.Context, job *RunningJob) (any, error)

// RunningJob is one attempt of a job.
type RunningJob struct {
	ID    string
	Queue string
	Input json.RawMessage
	// Labels are those of the submitter, or nil.
	Labels map[string]string
	// Checkpoint is what an earlier attempt has saved last, or nil.
	Checkpoint json.RawMessage
	// Attempt counts from 1.
	Attempt int
	// Fence rises with each attempt, so that other systems can refuse stale writes.
	Fence int64
	// From is the keeper, whose identity is proved. Submitter is known on its word.
	From, Submitter string
	// Trace is the traceparent of this attempt, or empty.
	Trace string

	connection *connection
	ctx        context.Context
	run        int64
}

// Yield adds a part to the output. It waits while the keeper is behind.
func (j *RunningJob) Yield(part any) error { return j.report("job-yield", "parts", []any{part}) }

// Save stores a checkpoint. The next attempt gets it, and its parts follow those yielded before.
func (j *RunningJob) Save(checkpoint any) error {
	return j.report("job-save", "checkpoint", checkpoint)
}

func (j *RunningJob) report(method, name string, value any) (err error) {
	if j.ctx.Err() == nil {
		err = j.connection.call(j.ctx, method, map[string]any{"run": j.run, name: value}, nil)
	}
	if j.ctx.Err() != nil {
		return context.Cause(j.ctx)
	}
	return err
}

// Worker takes jobs from a queue.
type Worker struct {
	agent      *Agent
	handler    JobHandler
	parameters map[string]any
	isClosed   atomic.Bool
	finishing  sync.Once
	done       chan struct{}
	err        error

	mutex   sync.Mutex
	session *workerSession
	// isLast means that no further session begins.
	isLast bool
}

// Work calls the handler, in a goroutine of its own, for each job that it gets from the queue. Its
// options are [Concurrency], [At], graceMs and leaseMs. The context limits only the start.
func (a *Agent) Work(ctx context.Context, queue string, handler JobHandler, options ...Option) (*Worker, error) {
	parameters := parametersOf(map[string]any{"queue": queue, "leaseMs": leaseMsDefault}, options)
	worker := &Worker{agent: a, handler: handler, parameters: parameters, done: make(chan struct{})}
	c, err := a.reach(ctx)
	if err == nil {
		err = worker.open(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	a.reconnector.register("the worker of "+strconv.Quote(queue), worker)
	return worker, nil
}

func (w *Worker) open(ctx context.Context, c *connection) error {
	session, err := openWorkerSession(ctx, c, w.parameters)
	if err != nil {
		return err
	}
	w.mutex.Lock()
	isUnwanted := w.isLast
	if !isUnwanted {
		w.session = session
	}
	w.mutex.Unlock()
	if isUnwanted {
		session.values.Close()
	}
	w.agent.workers.Store(session, w)
	go func() {
		err := session.work(w.handler)
		w.agent.workers.Delete(session)
		if w.agent.reconnector == nil {
			w.finish(err)
		}
	}()
	return nil
}

func (w *Worker) restore(c *connection) error {
	w.mutex.Lock()
	isNeeded := !w.isLast && w.session.isOver()
	w.mutex.Unlock()
	if !isNeeded {
		return nil
	}
	return w.open(context.Background(), c)
}

func (w *Worker) finish(err error) {
	w.finishing.Do(func() {
		if err != io.EOF && !w.isClosed.Load() {
			w.err = err
		}
		close(w.done)
	})
}

// lastSession returns the session, and lets no other follow it.
func (w *Worker) lastSession() *workerSession {
	w.agent.reconnector.unregister(w)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.isLast = true
	return w.session
}

// Drain takes no more jobs, waits at most this long for those that run, and closes the worker.
func (w *Worker) Drain(ctx context.Context, limit time.Duration) error {
	defer w.abort()
	session := w.lastSession()
	if w.agent.reconnector != nil && session.isOver() {
		return nil
	}
	return session.connection.call(ctx, "job-drain", map[string]any{"worker": session.number, "drainMs": limit.Milliseconds()}, nil)
}

// Close drains the worker for ten seconds. Jobs that still run are aborted, and go to other workers.
func (w *Worker) Close() error {
	w.closeWithin(drainDefault)
	return nil
}

func (w *Worker) closeWithin(limit time.Duration) {
	w.isClosed.Store(true)
	ctx, cancel := context.WithTimeout(context.Background(), limit+reportsMax)
	defer cancel()
	// It fails if the worker or the agent has closed already.
	_ = w.Drain(ctx, limit)
}

func (w *Worker) abort() {
	w.isClosed.Store(true)
	session := w.lastSession()
	session.values.Close()
	go func() {
		<-session.done
		w.finish(nil)
	}()
}

// closeWorkers comes before the end of the connection, after which the agent would take them for lost.
// An agent that does not read holds it up for a second at most.
func (a *Agent) closeWorkers() {
	told := make(chan struct{})
	go func() {
		defer close(told)
		a.workers.Range(func(key, _ any) bool {
			session := key.(*workerSession)
			_ = session.connection.write(session.values.flow.stop)
			return true
		})
	}()
	select {
	case <-told:
	case <-time.After(time.Second):
	}
}

// Done is closed when no more jobs arrive. Err says why.
func (w *Worker) Done() <-chan struct{} { return w.done }

// Err returns nil until Done is closed, and after Close.
func (w *Worker) Err() error {
	select {
	case <-w.done:
		return w.err
	default:
		return nil
	}
}

func (j *RunningJob) finish(result any, err error) {
	// Another attempt would fail at the same value.
	isFinal := err == nil || CodeOf(err) == CodeRefused
	if err == nil {
		if err = j.connection.call(j.connection.ctx, "job-finish", map[string]any{"run": j.run, "result": result}, nil); err == nil {
			return
		}
	}
	reason := err.Error()
	if refusal, isKnown := err.(*Error); isKnown && refusal.Code == CodeRefused {
		reason = refusal.Message
	}
	_ = j.connection.call(j.connection.ctx, "job-finish", map[string]any{"run": j.run, "error": strings.ToValidUTF8(reason, "\uFFFD"), "isFinal": isFinal}, nil)
}
