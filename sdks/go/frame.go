package myelin

import (
	"encoding/binary"
	"io"
)

// The operations of the protocol that spec/sdk-protocol.md specifies.
const (
	opHello     = 1
	opAnswer    = 2
	opFail      = 3
	opClose     = 4
	opCredit    = 5
	opMessage   = 6
	opRequest   = 7
	opListen    = 8
	opAccept    = 9
	opSubscribe = 10
	opInbox     = 11
	opHear      = 12
	opPublish   = 13
	opStream    = 14
	opData      = 15
	opEnd       = 16
	opCall      = 17
	opFollow    = 18
	opCancel    = 19
	opPart      = 20
	opRead      = 23
)

const (
	groupFlag     = 1
	topicFlag     = 2
	streamedFlag  = 4
	headBytes     = 20
	frameBytesMax = 16_842_752
	textBytesMax  = 65_535
)

type frame struct {
	op, flags          byte
	id, number         uint32
	peer, typ, options string
	payload            []byte
}

// size is the length of the whole frame, which is what it costs of a credit.
func (f *frame) size() int {
	return headBytes + len(f.peer) + len(f.typ) + len(f.options) + len(f.payload)
}

// check says whether the frame can be encoded.
func (f *frame) check() error {
	if f.size() > frameBytesMax || max(len(f.peer), len(f.typ), len(f.options)) > textBytesMax {
		return &Error{Code: CodeTooLarge, Message: "the message does not fit into a frame", Kind: "usage"}
	}
	return nil
}

func (f *frame) encode() []byte {
	size := f.size()
	bytes := make([]byte, 0, size)
	bytes = binary.BigEndian.AppendUint32(bytes, uint32(size-4))
	bytes = append(bytes, f.op, f.flags)
	bytes = binary.BigEndian.AppendUint16(bytes, uint16(len(f.peer)))
	bytes = binary.BigEndian.AppendUint32(bytes, f.id)
	bytes = binary.BigEndian.AppendUint32(bytes, f.number)
	bytes = binary.BigEndian.AppendUint16(bytes, uint16(len(f.typ)))
	bytes = binary.BigEndian.AppendUint16(bytes, uint16(len(f.options)))
	bytes = append(bytes, f.peer...)
	bytes = append(bytes, f.typ...)
	bytes = append(bytes, f.options...)
	return append(bytes, f.payload...)
}

// readFrame reads one frame. Its payload has memory of its own.
func readFrame(reader io.Reader) (*frame, error) {
	var head [headBytes]byte
	if _, err := io.ReadFull(reader, head[:]); err != nil {
		return nil, gone(err)
	}
	rest := int(binary.BigEndian.Uint32(head[0:])) + 4 - headBytes
	peer := int(binary.BigEndian.Uint16(head[6:]))
	typ := peer + int(binary.BigEndian.Uint16(head[16:]))
	options := typ + int(binary.BigEndian.Uint16(head[18:]))
	if rest > frameBytesMax-headBytes || rest < options {
		return nil, &Error{Code: CodeProtocol, Message: "the agent sent an invalid frame", Kind: "protocol"}
	}
	body := make([]byte, rest)
	if _, err := io.ReadFull(reader, body); err != nil {
		return nil, gone(err)
	}
	return &frame{
		op:      head[4],
		flags:   head[5],
		id:      binary.BigEndian.Uint32(head[8:]),
		number:  binary.BigEndian.Uint32(head[12:]),
		peer:    string(body[:peer]),
		typ:     string(body[peer:typ]),
		options: string(body[typ:options]),
		payload: body[options:],
	}, nil
}
