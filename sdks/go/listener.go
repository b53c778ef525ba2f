package myelin

import (
	"context"
	"slices"
	"strconv"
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

// Details are known of mail, and of the messages of groups and retained topics.
type Details struct {
	ID          string
	Cursor      int64
	Priority    string
	CreatedMs   int64
	ExpiresMs   int64
	Attempts    int
	SentMs      int64
	Topic       string
	TimestampMs int64
	// Gap is set if messages are missing right before this one.
	Gap *Gap
}

// Handler handles a message. What it returns answers a request. It may return [Refuse].
//
// The context of a request has the caller's deadline, and ends when the caller cancels or dies.
// [context.Cause] then has a code, such as SESSION_REQUEST_CANCELLED.
type Handler func(ctx context.Context, message *Message) ([]byte, error)

// Listener is a channel on which messages arrive.
type Listener struct {
	// One of these three is set.
	handle Handler
	stream StreamedHandler
	accept func(*Stream)
	// countsAttempts is true for a reader of mail, a group or a retained topic.
	countsAttempts bool
	// outer is closed after this one.
	outer *Listener
	// opening and options open it on a connection.
	opening     frame
	options     []Option
	reconnector *reconnector
	done        chan struct{}

	mutex      sync.Mutex
	channel    *channel
	isFinished bool
	err        error
	// queue is bounded by the credit.
	queue  []func()
	isBusy bool
}

// Handle calls the handler for messages and requests of the type. Messages are handled one after the
// other, requests at the same time. A type has one handler, unless all are [Shared].
func (a *Agent) Handle(ctx context.Context, messageType string, handler Handler, options ...Option) (*Listener, error) {
	return a.handle(ctx, messageType, &Listener{handle: handler}, options)
}

// HandleStreamed is like [Agent.Handle] for a handler that answers with any number of values, which
// the caller reads with [Agent.RequestStream].
func (a *Agent) HandleStreamed(ctx context.Context, messageType string, handler StreamedHandler, options ...Option) (*Listener, error) {
	return a.handle(ctx, messageType, &Listener{stream: handler}, options)
}

func (a *Agent) handle(ctx context.Context, messageType string, listener *Listener, options []Option) (*Listener, error) {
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
// delivered again. It works like [Agent.GroupInbox], but has no limit of attempts without attemptsMax.
func (a *Agent) Inbox(ctx context.Context, types []string, handler Handler, options ...Option) (*Listener, error) {
	if len(types) > 0 {
		options = append([]Option{With("types", types)}, options...)
	}
	return a.read(ctx, &frame{op: opInbox}, handler, options)
}

// Hear calls the handler for the messages of a group.
func (a *Agent) Hear(ctx context.Context, group string, handler Handler, options ...Option) (*Listener, error) {
	return a.listen(ctx, &frame{op: opHear, flags: groupFlag, peer: group}, handler, options)
}

func (a *Agent) listen(ctx context.Context, f *frame, handler Handler, options []Option) (*Listener, error) {
	return a.openListener(ctx, f, &Listener{handle: handler}, options)
}

func (a *Agent) openListener(ctx context.Context, f *frame, listener *Listener, options []Option) (*Listener, error) {
	listener.opening, listener.options = *f, slices.Clone(options)
	listener.reconnector, listener.done = a.reconnector, make(chan struct{})
	c, err := a.reach(ctx)
	if err == nil {
		listener.channel, err = listener.open(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	name := "the inbox"
	if f.op != opInbox {
		name = "the listener of " + strconv.Quote(f.peer+f.typ)
	}
	a.reconnector.register(name, listener)
	return listener, nil
}

func (l *Listener) open(ctx context.Context, c *connection) (*channel, error) {
	f, options := l.opening, l.options
	if f.op == opListen {
		options = append([]Option{With("isCancellable", true)}, options...)
	}
	opened := &channel{listener: l, connection: c}
	if _, err := c.operate(ctx, &f, options, opened); err != nil {
		return nil, err
	}
	opened.id = f.id
	return opened, nil
}

func (l *Listener) restore(c *connection) error {
	l.mutex.Lock()
	isNeeded := !l.isFinished && (l.channel.connection != c || l.channel.isEnded.Load())
	l.mutex.Unlock()
	if !isNeeded {
		return nil
	}
	opened, err := l.open(context.Background(), c)
	if err != nil {
		return err
	}
	l.mutex.Lock()
	l.channel = opened
	isFinished := l.isFinished
	l.mutex.Unlock()
	if isFinished {
		_ = opened.close()
	}
	return nil
}

// Close stops listening.
func (l *Listener) Close() error {
	l.finish(nil)
	l.reconnector.unregister(l)
	l.mutex.Lock()
	current := l.channel
	l.mutex.Unlock()
	// A listener of an agent that is away is closed by not restoring it.
	if err := current.close(); err != nil && l.reconnector == nil {
		return err
	}
	if l.outer != nil {
		return l.outer.Close()
	}
	return nil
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

func (l *Listener) finish(err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !l.isFinished {
		l.isFinished, l.err = true, err
		close(l.done)
	}
}

func (l *Listener) enqueue(run func()) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.queue = append(l.queue, run)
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
		next()
	}
}
