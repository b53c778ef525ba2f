package myelin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"
)

// releaseDelayMax is the longest delay of [Release].
const releaseDelayMax = 24 * time.Hour

// Gap describes messages that a reader will never get.
type Gap struct {
	// Reason is dropped, missing, forbidden, unreadable or reset.
	Reason string
	// Count is how many are missing at most. It is 0 after a reset.
	Count int64
}

// GroupInbox calls the handler for the messages of a group, one at a time. Its options are
// attemptsMax and deadLetters.
//
// The handler acknowledges a message by returning nil, or returns [Release] or [Refuse]. After any
// other error or a panic, the message comes again, and after attemptsMax attempts it is a dead
// letter. If the agent ends the reader with an error, [Listener.Err] has it.
func (a *Agent) GroupInbox(ctx context.Context, group string, handler Handler, options ...Option) (*Listener, error) {
	return a.read(ctx, &frame{op: opRead, flags: groupFlag, typ: group}, handler, options)
}

// TopicInbox is like [Agent.GroupInbox] for a retained topic. Its further options are from, name
// and after.
func (a *Agent) TopicInbox(ctx context.Context, topic string, handler Handler, options ...Option) (*Listener, error) {
	return a.read(ctx, &frame{op: opRead, flags: topicFlag, typ: topic}, handler, options)
}

// Release is returned by the handler of an inbox to get the message again after the delay, which is
// at most a day. It does not count as an attempt.
func Release(delay time.Duration) error { return released(max(0, min(delay, releaseDelayMax))) }

type released time.Duration

func (released) Error() string { return "the handler has released the message" }

// read asks for one message at a time, because the agent counts each that it hands out as an attempt.
func (a *Agent) read(ctx context.Context, f *frame, handler Handler, options []Option) (*Listener, error) {
	listener := &Listener{handle: recovering(handler), countsAttempts: true}
	return a.openListener(ctx, f, listener, append([]Option{With("credit", 1)}, options...))
}

func recovering(handler Handler) Handler {
	return func(ctx context.Context, message *Message) (_ []byte, err error) {
		defer func() {
			if cause := recover(); cause != nil {
				slog.Error("the handler of a reader has panicked", "cause", cause, "stack", string(debug.Stack()))
				err = errors.New("the handler has panicked")
			}
		}()
		return handler(ctx, message)
	}
}

// failure returns the frame for the error of the handler.
func (l *Listener) failure(number uint32, err error) *frame {
	f := &frame{op: opFail, id: number}
	var delay released
	var known *Error
	switch {
	case errors.As(err, &delay) && l.countsAttempts:
		f.options, err = fmt.Sprintf(`{"delayMs":%d}`, time.Duration(delay).Milliseconds()), delay
	case !l.countsAttempts:
	case errors.As(err, &known) && known.Code == CodeRefused && known.Kind == "fatal":
		err = Refuse("the handler has refused the message")
	default:
		// An error that the handler passes on has a kind of its own, which would refuse the message.
		f.options, err = `{"isFailed":true}`, errors.New("the handler has failed")
	}
	f.payload = failureOf(err)
	return f
}
