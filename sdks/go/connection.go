package myelin

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
)

// A connection lasts until the agent or the program ends it. Its numbers mean nothing on another one.
type connection struct {
	greeting struct {
		Agent, Name, Program  string
		Addresses, Extensions []string
		WindowBytes           int
	}

	stream  io.ReadWriteCloser
	writing sync.Mutex
	window  window
	drain   drain
	// ctx ends with the connection. Its cause is the reason.
	ctx  context.Context
	stop context.CancelCauseFunc
	// life ends with the Agent, which may have further connections.
	life context.Context

	mutex   sync.Mutex
	nextID  uint32
	answers map[uint32]chan *frame
	entries map[uint32]entry
}

// An entry is something open under a number: a listener, a stream, values that
// the program reads, or a request that it handles.
type entry interface {
	take(*frame)
	// end tells that no more frames come. The error is nil if the agent has closed the entry.
	end(error)
}

// open greets the agent. The life is that of a reconnector, or nil. The program is that of an earlier
// greeting, or empty.
func open(ctx, life context.Context, stream io.ReadWriteCloser, program string, limits []Option) (*connection, error) {
	c := &connection{stream: stream, life: life, answers: map[uint32]chan *frame{}, entries: map[uint32]entry{}}
	if life == nil {
		c.ctx, c.stop = context.WithCancelCause(context.Background())
		c.life = c.ctx
	} else {
		c.ctx, c.stop = context.WithCancelCause(life)
	}
	// Until the agent tells its window.
	c.window.free = frameBytesMax
	go c.read()
	hello := &frame{op: opHello, typ: program}
	answer, err := c.operate(ctx, hello, append([]Option{With("version", 1)}, limits...), nil)
	if err != nil {
		c.close()
		return nil, err
	}
	if json.Unmarshal(answer.payload, &c.greeting) != nil {
		c.close()
		return nil, &Error{Code: CodeProtocol, Message: "the agent sent an invalid greeting", Kind: "protocol"}
	}
	if !slices.Contains(c.greeting.Extensions, "read") {
		c.close()
		return nil, errOutdated
	}
	c.window.grant(c.greeting.WindowBytes - frameBytesMax + hello.size())
	return c, nil
}

func (c *connection) close() error {
	c.stop(errClosed)
	return c.stream.Close()
}

// operate sends a frame and waits for the answer. A given entry is open under the number of the
// frame from before it is sent.
func (c *connection) operate(ctx context.Context, f *frame, options []Option, opened entry) (*frame, error) {
	answered := make(chan *frame, 1)
	if err := c.begin(ctx, f, options, opened, answered); err != nil {
		return nil, err
	}
	select {
	case answer := <-answered:
		if answer.op == opFail {
			c.remove(f.id)
			return nil, faultOf(answer.payload)
		}
		return answer, nil
	case <-c.ctx.Done():
		return nil, context.Cause(c.ctx)
	case <-ctx.Done():
		switch {
		case f.op == opRequest || f.op == opCall || f.op == opFollow:
			c.remove(f.id)
			// Writing can wait, and the caller must not.
			go c.write(stopOf(f))
		case opened != nil:
			// The agent may open it all the same.
			go c.abandon(f.id, answered)
		}
		return nil, ctx.Err()
	}
}

// stopOf returns the frame that ends an operation early.
func stopOf(f *frame) *frame {
	if f.op == opRequest {
		return &frame{op: opCancel, id: f.id}
	}
	return &frame{op: opClose, id: f.id}
}

// begin writes the frame under the next number, so that numbers rise on the wire. Without a channel
// for the answer, the entry gets it.
func (c *connection) begin(ctx context.Context, f *frame, options []Option, opened entry, answered chan *frame) (err error) {
	if f.options, err = encodeOptions(options); err != nil {
		return err
	}
	if err := f.check(); err != nil {
		return err
	}
	if err := c.window.take(ctx, c.ctx, f.size()); err != nil {
		return err
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	c.mutex.Lock()
	c.nextID = c.nextID%(1<<31-1) + 1
	f.id = c.nextID
	if answered != nil {
		c.answers[f.id] = answered
	}
	if opened != nil {
		c.entries[f.id] = opened
	}
	c.mutex.Unlock()
	if err = c.writeLocked(f); err != nil {
		c.remove(f.id)
	}
	return err
}

func (c *connection) abandon(id uint32, answered <-chan *frame) {
	select {
	case <-answered:
		c.remove(id)
		_ = c.write(&frame{op: opClose, id: id})
	case <-c.ctx.Done():
	}
}

func (c *connection) write(f *frame) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.writeLocked(f)
}

func (c *connection) writeLocked(f *frame) error {
	if c.ctx.Err() != nil {
		// A handler that ends because of that has not handled its message.
		return context.Cause(c.ctx)
	}
	if _, err := c.stream.Write(f.encode()); err != nil {
		return gone(err)
	}
	return nil
}

// remove forgets what is open under the number, and returns it to the one that removed it.
func (c *connection) remove(id uint32) entry {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	opened := c.entries[id]
	delete(c.entries, id)
	delete(c.answers, id)
	return opened
}

// read takes frames until the connection ends. It never writes, so that both sides cannot wait for
// each other.
func (c *connection) read() {
	reader := bufio.NewReaderSize(c.stream, 64*1024)
	var reason error
	for {
		f, err := readFrame(reader)
		if err != nil {
			if reason == nil {
				reason = err
			}
			break
		}
		if f.op == opFail && f.id == 0 {
			// The agent says why it ends the connection.
			reason = faultOf(f.payload)
		} else {
			c.take(f)
		}
	}
	c.stop(reason)
	c.stream.Close()
	c.mutex.Lock()
	opened := c.entries
	c.entries = map[uint32]entry{}
	c.mutex.Unlock()
	for _, one := range opened {
		one.end(context.Cause(c.ctx))
	}
}

func (c *connection) take(f *frame) {
	switch f.op {
	case opCredit:
		if f.id == 0 {
			c.window.grant(int(f.number))
			return
		}
	case opAnswer, opFail:
		c.mutex.Lock()
		answered := c.answers[f.id]
		delete(c.answers, f.id)
		c.mutex.Unlock()
		if answered != nil {
			answered <- f
			return
		}
	case opStream:
		c.accept(f)
		return
	}
	c.mutex.Lock()
	opened := c.entries[f.id]
	c.mutex.Unlock()
	switch {
	case opened == nil:
		if f.number != 0 && (f.op == opMessage || f.op == opRequest) {
			go c.decline(f.number)
		}
	case f.op == opFail:
		c.end(f.id, faultOf(f.payload))
	case f.op == opClose:
		c.end(f.id, nil)
	default:
		opened.take(f)
	}
}

func (c *connection) end(id uint32, reason error) {
	if opened := c.remove(id); opened != nil {
		opened.end(reason)
	}
}

// accept takes a stream that a peer has opened. Its first bytes can follow at once.
func (c *connection) accept(f *frame) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	accepting, isOpen := c.entries[f.number].(*channel)
	if !isOpen || accepting.listener.accept == nil {
		go c.write(&frame{op: opClose, id: f.id})
		return
	}
	stream := newStream(c, f.id, f.peer)
	c.entries[f.id] = stream
	go func() {
		// A handler that panics has not written everything.
		defer stream.Reset()
		accepting.listener.accept(stream)
		_ = stream.Close()
	}()
}

// decline answers a message that has met the end of its listener.
func (c *connection) decline(number uint32) {
	_ = c.write(&frame{op: opFail, id: number, payload: failureOf(
		&Error{Code: "FABRIC_NO_HANDLER", Message: "the program has stopped listening", Kind: "recoverable"})})
}
