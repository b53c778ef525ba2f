package myelin

import (
	"context"
	"encoding/json"
	"sync"
)

// creditBytes is what the agent may send on a channel or stream before it gets credit back.
const creditBytes = 1 << 20

// Message has arrived for this program.
type Message struct {
	// Peer is the agent id of the sender.
	Peer string
	// Type is the message type, or the topic.
	Type      string
	Payload   []byte
	IsRequest bool
	Details   Details
}

// Details are known of mail and of the messages of groups.
type Details struct {
	ID        string
	Cursor    int64
	Priority  string
	CreatedMs int64
	ExpiresMs int64
	Attempts  int
	SentMs    int64
}

// Handler handles a message. What it returns answers a request. It may return [Refuse].
//
// The context of a request has the caller's deadline, and ends when the caller cancels or dies.
// [context.Cause] then has a code, such as SESSION_REQUEST_CANCELLED.
type Handler func(ctx context.Context, message *Message) ([]byte, error)

// Listener is a channel on which messages arrive.
type Listener struct {
	agent  *Agent
	handle Handler
	// stream is set instead of handle.
	stream StreamedHandler
	// outer is closed after this one.
	outer *Listener
	id    uint32
	done  chan struct{}
	err   error

	mutex sync.Mutex
	// queue is bounded by the credit.
	queue   []*frame
	isBusy  bool
	handled int
}

// Handle calls the handler for messages and requests of the type. Messages are handled one after the
// other, requests at the same time. A type has one handler, unless all are [Shared].
func (a *Agent) Handle(ctx context.Context, messageType string, handler Handler, options ...Option) (*Listener, error) {
	return a.handle(ctx, messageType, &Listener{handle: handler}, options)
}

// HandleStreamed is like [Agent.Handle] for a handler that answers with any number of values, which
// the caller reads with [Agent.RequestStream].
func (a *Agent) HandleStreamed(ctx context.Context, messageType string, handler StreamedHandler, options ...Option) (*Listener, error) {
	if !a.isRecent {
		return nil, errOutdated
	}
	return a.handle(ctx, messageType, &Listener{stream: handler}, options)
}

func (a *Agent) handle(ctx context.Context, messageType string, listener *Listener, options []Option) (*Listener, error) {
	if a.isRecent {
		options = append([]Option{With("isCancellable", true)}, options...)
	}
	return a.openListener(ctx, &frame{op: opListen, typ: messageType}, listener, options)
}

// Serve handles the type, and joins the pool that [Agent.Anycast] calls under the topic. The agent
// has to be in a mesh.
func (a *Agent) Serve(ctx context.Context, topic, messageType string, handler Handler, options ...Option) (*Listener, error) {
	handling, err := a.Handle(ctx, messageType, handler, options...)
	if err != nil {
		return nil, err
	}
	place := &Listener{handle: handler, outer: handling}
	place, err = a.openListener(ctx, &frame{op: opSubscribe, typ: topic}, place, []Option{With("serves", messageType)})
	if err != nil {
		_ = handling.Close()
	}
	return place, err
}

// Subscribe calls the handler for what peers publish under the topic. It may end in /*.
func (a *Agent) Subscribe(ctx context.Context, topic string, handler Handler, options ...Option) (*Listener, error) {
	return a.listen(ctx, &frame{op: opSubscribe, typ: topic}, handler, options)
}

// Inbox calls the handler for mail of the types, or for all mail that has no handler. A mail is done
// when the handler returns nil. With [Refuse] it becomes a dead letter, with any other error it is
// delivered again.
func (a *Agent) Inbox(ctx context.Context, types []string, handler Handler, options ...Option) (*Listener, error) {
	if len(types) > 0 {
		options = append([]Option{With("types", types)}, options...)
	}
	return a.listen(ctx, &frame{op: opInbox}, handler, options)
}

// Hear calls the handler for the messages of a group.
func (a *Agent) Hear(ctx context.Context, group string, handler Handler, options ...Option) (*Listener, error) {
	return a.listen(ctx, &frame{op: opHear, flags: groupFlag, peer: group}, handler, options)
}

func (a *Agent) listen(ctx context.Context, f *frame, handler Handler, options []Option) (*Listener, error) {
	return a.openListener(ctx, f, &Listener{handle: handler}, options)
}

func (a *Agent) openListener(ctx context.Context, f *frame, listener *Listener, options []Option) (*Listener, error) {
	listener.agent, listener.done = a, make(chan struct{})
	if _, err := a.operate(ctx, f, options, listener); err != nil {
		return nil, err
	}
	listener.id = f.id
	return listener, nil
}

// Close stops listening.
func (l *Listener) Close() error {
	l.agent.end(l.id, nil)
	err := l.agent.write(&frame{op: opClose, id: l.id})
	if err == nil && l.outer != nil {
		return l.outer.Close()
	}
	return err
}

// Done is closed when no more messages arrive. Err says why.
func (l *Listener) Done() <-chan struct{} { return l.done }

// Err returns nil until Done is closed, and after Close.
func (l *Listener) Err() error {
	select {
	case <-l.done:
		return l.err
	default:
		return nil
	}
}

func (l *Listener) end(err error) {
	l.err = err
	close(l.done)
}

func (l *Listener) take(f *frame) {
	if f.op == opRequest {
		// Its cancellation can follow at once.
		go l.run(f, newQuestion(l.agent, f))
		return
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.queue = append(l.queue, f)
	if !l.isBusy {
		l.isBusy = true
		go l.work()
	}
}

// work handles the messages that wait, one after the other.
func (l *Listener) work() {
	for {
		l.mutex.Lock()
		if len(l.queue) == 0 {
			l.isBusy = false
			l.mutex.Unlock()
			return
		}
		next := l.queue[0]
		l.queue = l.queue[1:]
		l.mutex.Unlock()
		l.run(next, nil)
	}
}

// run handles a message, or with a question a request.
func (l *Listener) run(f *frame, asked *question) {
	message := &Message{Peer: f.peer, Type: f.typ, Payload: f.payload, IsRequest: asked != nil}
	if f.options != "" {
		// Not all details are there for every kind of message.
		_ = json.Unmarshal([]byte(f.options), &message.Details)
	}
	result := &frame{op: opAnswer, id: f.number}
	var err error
	switch {
	case asked == nil && l.stream == nil:
		_, err = l.handle(l.agent.ctx, message)
	case asked == nil:
		err = l.stream(l.agent.ctx, message, func([]byte) error { return context.Cause(l.agent.ctx) })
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
			result = &frame{op: opFail, id: f.number, payload: failureOf(err)}
		}
		if err := result.check(); err != nil {
			result = &frame{op: opFail, id: f.number, payload: failureOf(err)}
		}
		_ = l.agent.write(result)
	}
	l.returnCredit(f.id, f.size())
}

// returnCredit tells the agent a quarter of the credit at a time.
func (l *Listener) returnCredit(id uint32, bytes int) {
	l.mutex.Lock()
	l.handled += bytes
	handled := l.handled
	if handled < creditBytes/4 {
		l.mutex.Unlock()
		return
	}
	l.handled = 0
	l.mutex.Unlock()
	_ = l.agent.write(&frame{op: opCredit, id: id, number: uint32(handled)})
}
