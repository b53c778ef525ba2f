package myelin

import (
	"context"
)

// Send sends a message to a peer, by its agent id or its name. Without options it may be lost; see
// [AtLeastOnce] and [Agent.Mail].
func (a *Agent) Send(ctx context.Context, peer, messageType string, payload []byte, options ...Option) error {
	_, err := a.operate(ctx, &frame{op: opMessage, peer: peer, typ: messageType, payload: payload}, options)
	return err
}

// Mail sends a message that waits on disk until the peer has it. The receipt says how far it has to
// come before Mail returns: none, sent, stored, delivered or read.
func (a *Agent) Mail(ctx context.Context, peer, messageType string, payload []byte, receipt string, options ...Option) (*Receipt, error) {
	options = append([]Option{With("receipt", receipt)}, options...)
	answer, err := a.operate(ctx, &frame{op: opMessage, peer: peer, typ: messageType, payload: payload}, options)
	if err != nil || len(answer.payload) == 0 {
		return nil, err
	}
	signed := &Receipt{}
	return signed, decode(answer, signed)
}

// Receipt states how far a mail has come. Encoded proves it, also to others.
type Receipt struct {
	Level   string
	ID      string
	Signer  string
	AtMs    int64
	Encoded string
}

// Answer is what a peer has answered.
type Answer struct {
	Peer    string
	Type    string
	Payload []byte
}

// Request sends a message to a peer and waits for the answer. The handler learns the deadline of the
// context, unless [Timeout] gives one, and is cancelled when the context ends.
func (a *Agent) Request(ctx context.Context, peer, messageType string, payload []byte, options ...Option) (*Answer, error) {
	c, err := a.reach(ctx)
	if err != nil {
		return nil, err
	}
	options = withDeadline(ctx, options)
	answer, err := c.operate(ctx, &frame{op: opRequest, peer: peer, typ: messageType, payload: payload}, options, nil)
	if err != nil {
		return nil, err
	}
	return &Answer{Peer: answer.peer, Type: answer.typ, Payload: answer.payload}, nil
}

// Anycast asks one other agent that serves the topic; see [Agent.Serve]. Its options are those of a
// request, and balance, key and isRepeatable.
func (a *Agent) Anycast(ctx context.Context, topic, messageType string, payload []byte, options ...Option) (*Answer, error) {
	return a.Request(ctx, "", messageType, payload, append([]Option{With("topic", topic)}, options...)...)
}

// Publish sends a message to all peers that have subscribed to the topic, and returns their number.
func (a *Agent) Publish(ctx context.Context, topic string, payload []byte, options ...Option) (int, error) {
	answer, err := a.operate(ctx, &frame{op: opPublish, typ: topic, payload: payload}, options)
	if err != nil {
		return 0, err
	}
	published := struct{ Delivered int }{}
	return published.Delivered, decode(answer, &published)
}

// SendToGroup sends an encrypted message to the members of a group.
func (a *Agent) SendToGroup(ctx context.Context, group, messageType string, payload []byte) error {
	f := &frame{op: opMessage, flags: groupFlag, peer: group, typ: messageType, payload: payload}
	_, err := a.operate(ctx, f, nil)
	return err
}

// Invite returns a token with which one other agent can join this one. Only the program that has
// started the agent may do that.
func (a *Agent) Invite(ctx context.Context) (string, error) {
	invitation, err := a.Core().Invite(ctx, InviteParams{})
	token, _ := invitation["token"].(string)
	return token, err
}

// Join gets to know the agent that has made the token.
func (a *Agent) Join(ctx context.Context, token string) error {
	_, err := a.Core().Join(ctx, JoinParams{Token: token})
	return err
}

// Call calls a method of the agent, such as status, peers or vault-get; spec/sdk-protocol.md
// lists them. Parameters and result are JSON values, and both may be nil.
func (a *Agent) Call(ctx context.Context, method string, parameters, result any) error {
	c, err := a.reach(ctx)
	if err != nil {
		return err
	}
	return c.call(ctx, method, parameters, result)
}

func (c *connection) call(ctx context.Context, method string, parameters, result any) error {
	f, err := methodFrame(opCall, method, parameters)
	if err != nil {
		return err
	}
	answer, err := c.operate(ctx, f, nil, nil)
	if err != nil || result == nil {
		return err
	}
	return decode(answer, result)
}

func methodFrame(op byte, method string, parameters any) (f *frame, err error) {
	f = &frame{op: op, typ: method}
	if parameters != nil {
		f.payload, err = marshal(parameters)
	}
	return f, err
}

func decode(answer *frame, target any) error {
	if err := Unmarshal(answer.payload, target); err != nil {
		return &Error{Code: CodeProtocol, Message: err.Error(), Kind: "protocol"}
	}
	return nil
}
