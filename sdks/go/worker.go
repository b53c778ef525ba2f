package myelin

import (
	"context"
	"encoding/json"
	"io"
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

	agent *Agent
	ctx   context.Context
	run   int64
}

// Yield adds a part to the output. It waits while the keeper is behind.
func (j *RunningJob) Yield(part any) error { return j.report("job-yield", "parts", []any{part}) }

// Save stores a checkpoint. The next attempt gets it, and its parts follow those yielded before.
func (j *RunningJob) Save(checkpoint any) error {
	return j.report("job-save", "checkpoint", checkpoint)
}

func (j *RunningJob) report(method, name string, value any) (err error) {
	if j.ctx.Err() == nil {
		err = j.agent.Call(j.ctx, method, map[string]any{"run": j.run, name: value}, nil)
	}
	if j.ctx.Err() != nil {
		return context.Cause(j.ctx)
	}
	return err
}

// Worker takes jobs from a queue.
type Worker struct {
	agent    *Agent
	values   *Values
	number   json.RawMessage
	isClosed atomic.Bool
	done     chan struct{}
	err      error
}

type workEvent struct {
	RunningJob
	Kind, Code, Message string
	Run                 int64
	Worker              json.RawMessage
}

// Work calls the handler, in a goroutine of its own, for each job that it gets from the queue. Its
// options are [Concurrency], [At], graceMs and leaseMs. The context limits only the start.
func (a *Agent) Work(ctx context.Context, queue string, handler JobHandler, options ...Option) (*Worker, error) {
	lasting, stop := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, stop)()
	parameters := parametersOf(map[string]any{"queue": queue, "leaseMs": leaseMsDefault}, options)
	values, err := a.Follow(lasting, "job-work", parameters)
	var ready workEvent
	if err == nil {
		err = values.Next(&ready)
	}
	if err != nil {
		stop()
		return nil, err
	}
	worker := &Worker{agent: a, values: values, number: ready.Worker, done: make(chan struct{})}
	// The agent has taken it, so it is a whole number, of whatever type.
	var leaseMs time.Duration
	written, _ := json.Marshal(parameters["leaseMs"])
	if json.Unmarshal(written, &leaseMs) == nil && leaseMs > 0 {
		go worker.beat(leaseMs * time.Millisecond / 4)
	}
	a.workers.Store(worker, nil)
	go worker.work(handler)
	return worker, nil
}

// Drain takes no more jobs, waits at most this long for those that run, and closes the worker.
func (w *Worker) Drain(ctx context.Context, limit time.Duration) error {
	defer w.Close()
	return w.agent.Call(ctx, "job-drain", map[string]any{"worker": w.number, "drainMs": limit.Milliseconds()}, nil)
}

// Close aborts the running jobs, which go to other workers.
func (w *Worker) Close() error {
	w.isClosed.Store(true)
	w.values.Close()
	return nil
}

// closeWorkers comes before the end of the connection, after which the agent would take them for lost.
// An agent that does not read holds it up for a second at most.
func (a *Agent) closeWorkers() {
	told := make(chan struct{})
	go func() {
		defer close(told)
		a.workers.Range(func(worker, _ any) bool {
			_ = a.write(worker.(*Worker).values.flow.stop)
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

func (w *Worker) beat(interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			_ = w.agent.Call(w.agent.ctx, "job-beat", map[string]any{"worker": w.number}, nil)
		case <-w.done:
			return
		}
	}
}

func (w *Worker) work(handler JobHandler) {
	working, stop := context.WithCancelCause(context.Background())
	defer close(w.done)
	defer w.agent.workers.Delete(w)
	defer stop(&Error{Code: "JOB_CLOSED", Message: "the worker is closed", Kind: "usage"})
	var aborts sync.Map
	for {
		var event workEvent
		if err := w.values.Next(&event); err != nil {
			if err != io.EOF && !w.isClosed.Load() {
				w.err = err
			}
			w.values.Close()
			return
		}
		switch event.Kind {
		case "job":
			ctx, abort := context.WithCancelCause(working)
			aborts.Store(event.Run, abort)
			job := &event.RunningJob
			job.agent, job.ctx, job.run = w.agent, ctx, event.Run
			go func() {
				defer abort(nil)
				defer aborts.Delete(job.run)
				job.finish(handler(ctx, job))
			}()
		case "abort":
			if abort, isRunning := aborts.Load(event.Run); isRunning {
				abort.(context.CancelCauseFunc)(&Error{Code: event.Code, Message: event.Message, Kind: "recoverable"})
			}
		}
	}
}

func (j *RunningJob) finish(result any, err error) {
	// Another attempt would fail at the same value.
	isFinal := err == nil || CodeOf(err) == CodeRefused
	if err == nil {
		if err = j.agent.Call(j.agent.ctx, "job-finish", map[string]any{"run": j.run, "result": result}, nil); err == nil {
			return
		}
	}
	reason := err.Error()
	if refusal, isKnown := err.(*Error); isKnown && refusal.Code == CodeRefused {
		reason = refusal.Message
	}
	_ = j.agent.Call(j.agent.ctx, "job-finish", map[string]any{"run": j.run, "error": reason, "isFinal": isFinal}, nil)
}
