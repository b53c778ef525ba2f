package myelin

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
)

// A channel is the time of a listener on one connection. What has arrived on it is answered there.
type channel struct {
	listener   *Listener
	connection *connection
	id         uint32
	isEnded    atomic.Bool
	// handled is guarded by the mutex of the listener.
	handled int
}

func (h *channel) close() error {
	h.connection.end(h.id, nil)
	return h.connection.write(&frame{op: opClose, id: h.id})
}

func (h *channel) end(err error) {
	h.isEnded.Store(true)
	hasFailed := h.listener.countsAttempts && err != nil && !isInterruption(err)
	if hasFailed {
		slog.Error("the agent has ended a reader", "source", h.listener.opening.typ, "reason", err)
	}
	if h.listener.reconnector == nil || hasFailed {
		h.listener.finish(err)
	}
}

func (h *channel) take(f *frame) {
	drain := &h.connection.drain
	switch {
	case h.listener.accept != nil:
	case !drain.admit():
		if f.op == opRequest {
			closing := &Error{Code: "FABRIC_NO_HANDLER", Message: "the program is closing", Kind: "recoverable"}
			// Writing can wait, and the reader of the connection must not.
			go h.connection.write(&frame{op: opFail, id: f.number, payload: failureOf(closing)})
		}
	case f.op == opRequest:
		// Its cancellation can follow at once.
		asked := newQuestion(h.connection, f)
		go func() {
			defer drain.open.Done()
			h.run(f, asked)
		}()
	default:
		h.listener.enqueue(func() {
			defer drain.open.Done()
			// The sender repeats a message whose answer is lost, or learns that it has failed.
			isLost := h.listener.reconnector != nil && h.connection.ctx.Err() != nil
			if f.number == 0 || !(isLost || drain.hasBegun()) {
				h.run(f, nil)
			}
		})
	}
}

// run handles a message, or with a question a request.
func (h *channel) run(f *frame, asked *question) {
	l, life := h.listener, h.connection.life
	message := &Message{Peer: f.peer, Type: f.typ, Payload: f.payload, IsRequest: asked != nil}
	if f.options != "" {
		// Not all details are there for every kind of message.
		_ = json.Unmarshal([]byte(f.options), &message.Details)
	}
	result := &frame{op: opAnswer, id: f.number}
	var err error
	switch {
	case asked == nil && l.stream == nil:
		_, err = l.handle(life, message)
	case asked == nil:
		err = l.stream(life, message, func([]byte) error { return context.Cause(life) })
	case l.stream == nil:
		result.payload, err = l.handle(asked, message)
	default:
		result.op, err = opEnd, asked.stream(l.stream, message)
	}
	if asked != nil {
		asked.finish()
	}
	if f.number != 0 {
		if err != nil {
			result = l.failure(f.number, err)
		}
		if err := result.check(); err != nil {
			result = &frame{op: opFail, id: f.number, payload: failureOf(err)}
		}
		_ = h.connection.write(result)
	}
	h.returnCredit(f.id, f.size())
}

// returnCredit tells the agent a quarter of the credit at a time, and for a reader each message.
func (h *channel) returnCredit(id uint32, bytes int) {
	h.listener.mutex.Lock()
	h.handled += bytes
	handled := h.handled
	if handled < creditBytes/4 && !h.listener.countsAttempts {
		h.listener.mutex.Unlock()
		return
	}
	h.handled = 0
	h.listener.mutex.Unlock()
	_ = h.connection.write(&frame{op: opCredit, id: id, number: uint32(handled)})
}
