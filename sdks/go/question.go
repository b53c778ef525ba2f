package myelin

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"
)

// StreamedHandler answers a request with the values that it passes to yield. That waits while the
// caller does not read, and fails when the request is cancelled. The values for a message are dropped.
type StreamedHandler func(ctx context.Context, message *Message, yield func(value []byte) error) error

// A question is a request that this program handles, and the context of its handler. Once it is
// answered, it stands for the context of the Agent, so work that the handler has started goes on.
type question struct {
	connection *connection
	number     uint32
	isStreamed bool
	deadline   time.Time
	room       window
	running    context.Context
	cancel     context.CancelCauseFunc
	isAnswered atomic.Bool
}

func newQuestion(c *connection, f *frame) *question {
	q := &question{connection: c, number: f.number, isStreamed: f.flags&streamedFlag != 0}
	q.running, q.cancel = context.WithCancelCause(context.Background())
	var options struct{ TimeoutMs, Credit float64 }
	_ = json.Unmarshal([]byte(f.options), &options)
	if options.TimeoutMs > 0 {
		q.deadline = time.Now().Add(time.Duration(options.TimeoutMs) * time.Millisecond)
	}
	q.room.free = int(options.Credit)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.entries[f.number] = q
	return q
}

func (q *question) stream(handler StreamedHandler, message *Message) error {
	if !q.isStreamed {
		return &Error{Code: "FABRIC_ANSWER_STREAMED", Message: "the handler answers with a stream", Kind: "usage"}
	}
	err := handler(q, message, q.yield)
	if err == nil {
		// Values may have been dropped, so this is no clean end.
		return context.Cause(q.running)
	}
	return err
}

func (q *question) yield(value []byte) error {
	part := &frame{op: opPart, id: q.number, payload: value}
	if q.isAnswered.Load() {
		return &Error{Code: CodeClosed, Message: "the handler has returned", Kind: "usage"}
	}
	if err := part.check(); err != nil {
		return err
	}
	if q.running.Err() != nil || q.room.take(q.running, q.connection.ctx, part.size()) != nil {
		return context.Cause(q.current())
	}
	return q.connection.write(part)
}

func (q *question) finish() {
	q.connection.remove(q.number)
	q.isAnswered.Store(q.running.Err() == nil)
}

func (q *question) take(f *frame) {
	switch f.op {
	case opCredit:
		q.room.grant(int(f.number))
	case opCancel:
		q.cancel(faultOf(f.payload))
	}
}

func (q *question) end(reason error) { q.cancel(reason) }

func (q *question) current() context.Context {
	if q.running.Err() == nil && q.isAnswered.Load() {
		return q.connection.life
	}
	if q.running.Err() == nil && q.connection.ctx.Err() != nil {
		return q.connection.ctx
	}
	return q.running
}

// Deadline needs no timer, because the agent cancels the request then.
func (q *question) Deadline() (time.Time, bool) {
	return q.deadline, !q.deadline.IsZero() && !q.isAnswered.Load()
}

func (q *question) Done() <-chan struct{} { return q.current().Done() }

func (q *question) Value(key any) any { return q.current().Value(key) }

func (q *question) Err() error {
	current := q.current()
	if CodeOf(context.Cause(current)) == "SESSION_REQUEST_TIMEOUT" {
		return context.DeadlineExceeded
	}
	return current.Err()
}
