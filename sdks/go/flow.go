package myelin

import (
	"context"
	"io"
	"sync"
)

// flowCreditBytes is how far a handler or method may run ahead of its reader.
const flowCreditBytes = 64 * 1024

// Answers are the values of a streamed answer.
type Answers struct{ flow *flow }

// RequestStream asks a peer that answers with any number of values. The handler runs only a little
// ahead of the reader. The context and [Timeout] limit the whole answer.
func (a *Agent) RequestStream(ctx context.Context, peer, messageType string, payload []byte, options ...Option) (*Answers, error) {
	f := &frame{op: opRequest, flags: streamedFlag, peer: peer, typ: messageType, payload: payload}
	c, err := a.reach(ctx)
	if err != nil {
		return nil, err
	}
	opened, err := c.openFlow(ctx, f, withDeadline(ctx, options))
	if err != nil {
		return nil, err
	}
	return &Answers{opened}, nil
}

// Next waits for the next value. It returns io.EOF after the last one.
func (r *Answers) Next() (*Answer, error) {
	part, err := r.flow.next()
	if err != nil {
		return nil, err
	}
	return &Answer{Peer: part.peer, Type: part.typ, Payload: part.payload}, nil
}

// Close stops reading, and cancels a handler that still runs.
func (r *Answers) Close() { r.flow.close() }

// Values are the results of a method that streams.
type Values struct{ flow *flow }

// Follow calls a method that streams, such as vault-changes or cluster-lock. It returns when the
// method has begun, which then runs until the context ends or you close the result.
func (a *Agent) Follow(ctx context.Context, method string, parameters any) (*Values, error) {
	c, err := a.reach(ctx)
	if err != nil {
		return nil, err
	}
	return c.follow(ctx, method, parameters)
}

func (c *connection) follow(ctx context.Context, method string, parameters any) (*Values, error) {
	f, err := methodFrame(opFollow, method, parameters)
	if err != nil {
		return nil, err
	}
	opened, err := c.openFlow(ctx, f, nil)
	if err != nil {
		return nil, err
	}
	return &Values{opened}, nil
}

// Next waits for the next value, and decodes its JSON into the target. It returns io.EOF after the last one.
func (v *Values) Next(target any) error {
	value, err := v.flow.next()
	if err != nil {
		return err
	}
	return Unmarshal(value.payload, target)
}

// Close ends the method.
func (v *Values) Close() { v.flow.close() }

// A flow holds the frames that arrive for one reader. Its credit bounds them.
type flow struct {
	connection *connection
	// stop ends it early.
	stop *frame

	mutex   sync.Mutex
	changed *sync.Cond
	frames  []*frame
	// err is what next returns after the last frame.
	err     error
	taken   int
	unwatch func() bool
}

func (c *connection) openFlow(ctx context.Context, f *frame, options []Option) (_ *flow, err error) {
	w := &flow{connection: c}
	w.changed = sync.NewCond(&w.mutex)
	options = append(options[:len(options):len(options)], With("credit", flowCreditBytes))
	if f.op == opFollow {
		_, err = c.operate(ctx, f, options, w)
	} else {
		err = c.begin(ctx, f, options, w, nil)
	}
	if err != nil {
		return nil, err
	}
	w.stop = stopOf(f)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err == nil {
		w.unwatch = context.AfterFunc(ctx, func() { w.abort(ctx.Err()) })
	}
	return w, nil
}

func (w *flow) next() (*frame, error) {
	w.mutex.Lock()
	for len(w.frames) == 0 && w.err == nil {
		w.changed.Wait()
	}
	if len(w.frames) == 0 {
		defer w.mutex.Unlock()
		return nil, w.err
	}
	first := w.frames[0]
	w.frames[0], w.frames = nil, w.frames[1:]
	w.taken += first.size()
	credit := 0
	if w.taken >= flowCreditBytes/4 && w.err == nil {
		credit, w.taken = w.taken, 0
	}
	w.mutex.Unlock()
	if credit > 0 {
		_ = w.connection.write(&frame{op: opCredit, id: first.id, number: uint32(credit)})
	}
	return first, nil
}

func (w *flow) close() { w.abort(errStopped) }

// abort tells the agent before the reader, so that nothing that the reader then does overtakes it.
func (w *flow) abort(reason error) {
	if w.connection.remove(w.stop.id) == nil {
		return
	}
	_ = w.connection.write(w.stop)
	w.mutex.Lock()
	w.frames = nil
	w.mutex.Unlock()
	w.end(reason)
}

func (w *flow) take(f *frame) {
	switch f.op {
	case opAnswer:
		w.connection.end(f.id, nil)
	case opPart, opMessage:
		w.mutex.Lock()
		defer w.mutex.Unlock()
		w.frames = append(w.frames, f)
		w.changed.Broadcast()
	}
}

func (w *flow) end(reason error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err = reason; reason == nil {
		w.err = io.EOF
	}
	if w.unwatch != nil {
		w.unwatch()
	}
	w.changed.Broadcast()
}
