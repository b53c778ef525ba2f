package myelin

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
)

// Agent is a connection with an agent. All methods may be called from any goroutine.
type Agent struct {
	// ID is the agent id, by which peers know the agent.
	ID string `json:"agent"`
	// Name is the name that the agent has given itself, or empty.
	Name string `json:"name"`
	// Addresses are where peers can reach the agent.
	Addresses []string `json:"addresses"`

	stream  io.ReadWriteCloser
	writing sync.Mutex
	window  window
	// isRecent is false for an agent of release 0.1, which neither cancels nor streams.
	isRecent bool
	// ctx ends with the connection. Its cause is the reason.
	ctx  context.Context
	stop context.CancelCauseFunc

	mutex   sync.Mutex
	nextID  uint32
	answers map[uint32]chan *frame
	entries map[uint32]entry
	// workers has each open *Worker as a key.
	workers sync.Map
}

// An entry is something open under a number: a listener, a stream, values that
// the program reads, or a request that it handles.
type entry interface {
	take(*frame)
	// end tells that no more frames come. The error is nil if the agent has closed the entry.
	end(error)
}

func open(ctx context.Context, stream io.ReadWriteCloser, limits []Option) (*Agent, error) {
	connection, stop := context.WithCancelCause(context.Background())
	agent := &Agent{
		stream:  stream,
		ctx:     connection,
		stop:    stop,
		answers: map[uint32]chan *frame{},
		entries: map[uint32]entry{},
	}
	// Until the agent tells its window.
	agent.window.free = frameBytesMax
	go agent.read()
	hello := &frame{op: opHello}
	answer, err := agent.operate(ctx, hello, append([]Option{With("version", 1)}, limits...), nil)
	if err != nil {
		agent.Close()
		return nil, err
	}
	greeting := struct {
		WindowBytes int
		Extensions  []string
	}{}
	if json.Unmarshal(answer.payload, agent) != nil || json.Unmarshal(answer.payload, &greeting) != nil {
		agent.Close()
		return nil, &Error{Code: CodeProtocol, Message: "the agent sent an invalid greeting", Kind: "protocol"}
	}
	agent.isRecent = slices.Contains(greeting.Extensions, "requests")
	agent.window.grant(greeting.WindowBytes - frameBytesMax + hello.size())
	return agent, nil
}

// Close ends the connection, and with it everything that is open. An agent that this program has
// started ends, too.
func (a *Agent) Close() error {
	a.closeWorkers()
	a.stop(&Error{Code: CodeClosed, Message: "the connection was closed", Kind: "usage"})
	return a.stream.Close()
}

// Done is closed when the connection has ended.
func (a *Agent) Done() <-chan struct{} { return a.ctx.Done() }

// operate sends a frame and waits for the answer. A given entry is open under the number of the
// frame from before it is sent.
func (a *Agent) operate(ctx context.Context, f *frame, options []Option, opened entry) (*frame, error) {
	answered := make(chan *frame, 1)
	if err := a.begin(ctx, f, options, opened, answered); err != nil {
		return nil, err
	}
	select {
	case answer := <-answered:
		if answer.op == opFail {
			a.remove(f.id)
			return nil, faultOf(answer.payload)
		}
		return answer, nil
	case <-a.ctx.Done():
		return nil, context.Cause(a.ctx)
	case <-ctx.Done():
		switch {
		case a.isRecent && (f.op == opRequest || f.op == opCall || f.op == opFollow):
			a.remove(f.id)
			// Writing can wait, and the caller must not.
			go a.write(stopOf(f))
		case opened != nil:
			// The agent may open it all the same.
			go a.abandon(f.id, answered)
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
func (a *Agent) begin(ctx context.Context, f *frame, options []Option, opened entry, answered chan *frame) (err error) {
	if f.options, err = encodeOptions(options); err != nil {
		return err
	}
	if err := f.check(); err != nil {
		return err
	}
	if err := a.window.take(ctx, a.ctx, f.size()); err != nil {
		return err
	}
	a.writing.Lock()
	defer a.writing.Unlock()
	a.mutex.Lock()
	a.nextID = a.nextID%(1<<31-1) + 1
	f.id = a.nextID
	if answered != nil {
		a.answers[f.id] = answered
	}
	if opened != nil {
		a.entries[f.id] = opened
	}
	a.mutex.Unlock()
	if err = a.writeLocked(f); err != nil {
		a.remove(f.id)
	}
	return err
}

func (a *Agent) abandon(id uint32, answered <-chan *frame) {
	select {
	case <-answered:
		a.remove(id)
		_ = a.write(&frame{op: opClose, id: id})
	case <-a.ctx.Done():
	}
}

func (a *Agent) write(f *frame) error {
	a.writing.Lock()
	defer a.writing.Unlock()
	return a.writeLocked(f)
}

func (a *Agent) writeLocked(f *frame) error {
	if a.ctx.Err() != nil {
		// A handler that ends because of that has not handled its message.
		return context.Cause(a.ctx)
	}
	if _, err := a.stream.Write(f.encode()); err != nil {
		return gone(err)
	}
	return nil
}

// remove forgets what is open under the number, and returns it to the one that removed it.
func (a *Agent) remove(id uint32) entry {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	opened := a.entries[id]
	delete(a.entries, id)
	delete(a.answers, id)
	return opened
}

// read takes frames until the connection ends. It never writes, so that both sides cannot wait for
// each other.
func (a *Agent) read() {
	reader := bufio.NewReaderSize(a.stream, 64*1024)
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
			a.take(f)
		}
	}
	a.stop(reason)
	a.stream.Close()
	a.mutex.Lock()
	opened := a.entries
	a.entries = map[uint32]entry{}
	a.mutex.Unlock()
	for _, one := range opened {
		one.end(context.Cause(a.ctx))
	}
}

func (a *Agent) take(f *frame) {
	switch f.op {
	case opCredit:
		if f.id == 0 {
			a.window.grant(int(f.number))
			return
		}
	case opAnswer, opFail:
		a.mutex.Lock()
		answered := a.answers[f.id]
		delete(a.answers, f.id)
		a.mutex.Unlock()
		if answered != nil {
			answered <- f
			return
		}
	case opStream:
		a.accept(f)
		return
	}
	a.mutex.Lock()
	opened := a.entries[f.id]
	a.mutex.Unlock()
	switch {
	case opened == nil:
		if f.number != 0 && (f.op == opMessage || f.op == opRequest) {
			go a.decline(f.number)
		}
	case f.op == opFail:
		a.end(f.id, faultOf(f.payload))
	case f.op == opClose:
		a.end(f.id, nil)
	default:
		opened.take(f)
	}
}

func (a *Agent) end(id uint32, reason error) {
	if opened := a.remove(id); opened != nil {
		opened.end(reason)
	}
}

// accept takes a stream that a peer has opened. Its first bytes can follow at once.
func (a *Agent) accept(f *frame) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	listener, isOpen := a.entries[f.number].(*acceptor)
	if !isOpen {
		go a.write(&frame{op: opClose, id: f.id})
		return
	}
	stream := newStream(a, f.id, f.peer)
	a.entries[f.id] = stream
	go func() {
		// A handler that panics has not written everything.
		defer stream.Reset()
		listener.handler(stream)
		_ = stream.Close()
	}()
}

// decline answers a message that has met the end of its listener.
func (a *Agent) decline(number uint32) {
	_ = a.write(&frame{op: opFail, id: number, payload: failureOf(
		&Error{Code: "FABRIC_NO_HANDLER", Message: "the program has stopped listening", Kind: "recoverable"})})
}
