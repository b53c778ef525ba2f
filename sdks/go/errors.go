package myelin

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Codes of errors that arise in this package. All others are those of the agent, which
// docs/reference/errors.md lists.
const (
	// CodeClosed means that there is no agent: it could not be started or reached, it has gone, or the
	// connection was closed.
	CodeClosed = "DOOR_CLOSED"
	// CodeAbsent means that nothing was sent, because the agent of [DialReconnecting] has stayed away.
	CodeAbsent = "NODE_DAEMON_ABSENT"
	// CodeProtocol means that the other side does not speak the protocol.
	CodeProtocol = "DOOR_PROTOCOL"
	// CodeTooLarge means that a message does not fit into a frame.
	CodeTooLarge = "DOOR_TOO_LARGE"
	// CodeRefused is the code of [Refuse].
	CodeRefused = "FABRIC_HANDLER_REFUSED"
)

// Error is an error with a code. Use errors.As to get it, or [CodeOf].
type Error struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	// Kind is recoverable, protocol, usage or fatal.
	Kind string `json:"kind"`
	// Reason tells the cases of one code apart. Most errors have none.
	Reason string `json:"reason,omitempty"`
	// Data has the texts, numbers and booleans that belong to Reason.
	Data map[string]any `json:"data,omitempty"`
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// CodeOf returns the code of an error, or an empty string if it has none.
func CodeOf(err error) string {
	var known *Error
	if errors.As(err, &known) {
		return known.Code
	}
	return ""
}

// Refuse is returned by a handler that refuses a message. The sender reads the reason, and mail
// becomes a dead letter. The text of any other error stays here, and mail is delivered again. A job
// that is refused gets no further attempt.
func Refuse(reason string) error {
	return &Error{Code: CodeRefused, Message: reason, Kind: "fatal"}
}

var errOutdated = &Error{Code: CodeProtocol, Message: "the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again", Kind: "usage"}

var errClosed = &Error{Code: CodeClosed, Message: "the connection was closed", Kind: "usage"}

var errStopped = &Error{Code: CodeClosed, Message: "the reading was stopped", Kind: "usage"}

func gone(cause error) error {
	return &Error{Code: CodeClosed, Message: fmt.Sprintf("the agent has gone: %v", cause), Kind: "recoverable"}
}

// faultOf reads the payload of a fail frame.
func faultOf(payload []byte) error {
	fault := &Error{}
	if err := json.Unmarshal(payload, fault); err != nil || fault.Code == "" {
		return &Error{Code: CodeProtocol, Message: "the agent sent an error without a code", Kind: "protocol"}
	}
	return fault
}

// failureOf encodes the error of a handler.
func failureOf(err error) []byte {
	fault := &Error{Code: "PROGRAM", Message: err.Error(), Kind: "recoverable"}
	errors.As(err, &fault)
	payload, _ := json.Marshal(fault)
	return payload
}
