package myelin

import (
	"context"
	"io"
	"sync"
)

// streamChunkBytes is the most that one frame of a stream carries.
const streamChunkBytes = 64 * 1024

// Stream carries bytes in order, in both directions. It is an io.ReadWriteCloser.
type Stream struct {
	// Peer is the agent id or the name of the other side.
	Peer       string
	connection *connection
	id         uint32
	room       window

	mutex   sync.Mutex
	changed *sync.Cond
	chunks  [][]byte
	// err is what Read returns after the last chunk.
	err error
	// handled is what was read, and for which the peer has got no credit yet.
	handled int
	// isWritten means that no more bytes are sent.
	isWritten bool
	// failure is why the stream has ended before its time.
	failure error
}

func newStream(c *connection, id uint32, peer string) *Stream {
	stream := &Stream{Peer: peer, connection: c, id: id}
	stream.room.free = creditBytes
	stream.changed = sync.NewCond(&stream.mutex)
	return stream
}

// OpenStream opens a stream to a peer.
func (a *Agent) OpenStream(ctx context.Context, peer, messageType string) (*Stream, error) {
	c, err := a.reach(ctx)
	if err != nil {
		return nil, err
	}
	stream := newStream(c, 0, peer)
	f := &frame{op: opStream, peer: peer, typ: messageType}
	if _, err := c.operate(ctx, f, nil, stream); err != nil {
		return nil, err
	}
	stream.id = f.id
	return stream, nil
}

// Accept calls the handler, in a goroutine of its own, for each stream that a peer opens with the
// type. The stream is closed when the handler returns.
func (a *Agent) Accept(ctx context.Context, messageType string, handler func(*Stream)) (*Listener, error) {
	return a.openListener(ctx, &frame{op: opAccept, typ: messageType}, &Listener{accept: handler}, nil)
}

// Read reads bytes of the peer. It returns io.EOF after the last ones.
func (s *Stream) Read(target []byte) (int, error) {
	s.mutex.Lock()
	for len(s.chunks) == 0 && s.err == nil {
		s.changed.Wait()
	}
	if len(s.chunks) == 0 {
		defer s.mutex.Unlock()
		return 0, s.err
	}
	count := copy(target, s.chunks[0])
	s.chunks[0] = s.chunks[0][count:]
	cost := count
	if len(s.chunks[0]) == 0 {
		s.chunks = s.chunks[1:]
		cost += headBytes
	}
	s.handled += cost
	credit := 0
	if s.handled >= creditBytes/4 {
		credit, s.handled = s.handled, 0
	}
	s.mutex.Unlock()
	if credit > 0 {
		_ = s.connection.write(&frame{op: opCredit, id: s.id, number: uint32(credit)})
	}
	return count, nil
}

// Write waits while the peer does not read.
func (s *Stream) Write(bytes []byte) (int, error) {
	written := 0
	for written < len(bytes) {
		chunk := bytes[written:min(len(bytes), written+streamChunkBytes)]
		f := &frame{op: opData, id: s.id, payload: chunk}
		if err := s.room.take(context.Background(), s.connection.ctx, f.size()); err != nil {
			return written, err
		}
		if err := s.writeFailure(); err != nil {
			return written, err
		}
		if err := s.connection.write(f); err != nil {
			return written, err
		}
		written += len(chunk)
	}
	return written, nil
}

// ReadFrom writes all of source, and io.Copy calls it. If the source fails, the stream is reset, so
// that a deferred Close cannot make a part look like the whole.
func (s *Stream) ReadFrom(source io.Reader) (int64, error) {
	count, err := io.Copy(struct{ io.Writer }{s}, source)
	if err != nil {
		_ = s.Reset()
	}
	return count, err
}

func (s *Stream) writeFailure() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.isWritten {
		return io.ErrClosedPipe
	}
	if s.err == io.EOF {
		return nil
	}
	return s.err
}

// CloseWrite tells the peer that no more bytes come. Reading goes on. It fails if the stream has failed.
func (s *Stream) CloseWrite() error {
	s.mutex.Lock()
	wasWritten, isOver, failure := s.isWritten, s.err != nil, s.failure
	s.isWritten = true
	s.mutex.Unlock()
	if wasWritten {
		return nil
	}
	if failure != nil {
		return failure
	}
	if isOver {
		s.connection.remove(s.id)
	}
	return s.connection.write(&frame{op: opEnd, id: s.id})
}

// Close calls CloseWrite and stops reading. What was written still arrives, and the peer takes it for
// the whole; where you may leave early, defer Reset instead.
func (s *Stream) Close() error {
	if err := s.CloseWrite(); err != nil {
		return err
	}
	return s.Reset()
}

// Reset ends both directions at once. What was written can be lost, unless CloseWrite came before.
func (s *Stream) Reset() error {
	if s.connection.remove(s.id) == nil {
		return nil
	}
	s.end(&Error{Code: CodeClosed, Message: "the stream was closed", Kind: "usage"})
	return s.connection.write(&frame{op: opClose, id: s.id})
}

func (s *Stream) take(f *frame) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	switch f.op {
	case opCredit:
		s.room.grant(int(f.number))
	case opData:
		s.chunks = append(s.chunks, f.payload)
	case opEnd:
		s.err = io.EOF
		if s.isWritten {
			s.connection.remove(s.id)
		}
	}
	s.changed.Broadcast()
}

func (s *Stream) end(reason error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if reason == nil {
		reason = &Error{Code: CodeClosed, Message: "the peer closed the stream", Kind: "recoverable"}
	}
	if s.err == nil || !s.isWritten {
		s.err, s.failure = reason, reason
	}
	// A writer that waits finds out why it may not write.
	s.room.grant(creditBytes)
	s.changed.Broadcast()
}
