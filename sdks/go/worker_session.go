package myelin

import (
	"context"
	"encoding/json"
	"sync"
	"time"
)

// A workerSession is the time of a worker on one connection. Its jobs report only there.
type workerSession struct {
	connection *connection
	values     *Values
	number     json.RawMessage
	done       chan struct{}
}

type workEvent struct {
	RunningJob
	Kind, Code, Message string
	Run                 int64
	Worker              json.RawMessage
}

// openWorkerSession returns when the agent has started the worker. The context limits only that.
func openWorkerSession(ctx context.Context, c *connection, parameters map[string]any) (*workerSession, error) {
	lasting, stop := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, stop)()
	values, err := c.follow(lasting, "job-work", parameters)
	var ready workEvent
	if err == nil {
		err = values.Next(&ready)
	}
	if err != nil {
		stop()
		return nil, err
	}
	s := &workerSession{connection: c, values: values, number: ready.Worker, done: make(chan struct{})}
	// The agent has taken it, so it is a whole number, of whatever type.
	var leaseMs time.Duration
	written, _ := json.Marshal(parameters["leaseMs"])
	if json.Unmarshal(written, &leaseMs) == nil && leaseMs > 0 {
		go s.beat(leaseMs * time.Millisecond / 4)
	}
	return s, nil
}

func (s *workerSession) isOver() bool {
	select {
	case <-s.done:
		return true
	default:
		return s.connection.ctx.Err() != nil
	}
}

func (s *workerSession) beat(interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			_ = s.connection.call(s.connection.ctx, "job-beat", map[string]any{"worker": s.number}, nil)
		case <-s.done:
			return
		}
	}
}

// work returns why no more jobs arrive, and aborts those that run.
func (s *workerSession) work(handler JobHandler) error {
	working, stop := context.WithCancelCause(context.Background())
	defer close(s.done)
	defer stop(&Error{Code: "JOB_CLOSED", Message: "the worker is closed", Kind: "usage"})
	var aborts sync.Map
	for {
		var event workEvent
		if err := s.values.Next(&event); err != nil {
			s.values.Close()
			return err
		}
		switch event.Kind {
		case "job":
			ctx, abort := context.WithCancelCause(working)
			aborts.Store(event.Run, abort)
			job := &event.RunningJob
			job.connection, job.ctx, job.run = s.connection, ctx, event.Run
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
