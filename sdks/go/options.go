package myelin

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// Option changes how an operation works. spec/sdk-protocol.md lists the options of each operation; the
// agent refuses those that it does not know.
type Option struct {
	name  string
	value any
}

// With is any option by its name in spec/sdk-protocol.md.
func With(name string, value any) Option { return Option{name, value} }

// Timeout limits how long a request waits for its answer.
func Timeout(limit time.Duration) Option { return With("timeoutMs", limit.Milliseconds()) }

// Priority is critical, high, normal or low.
func Priority(priority string) Option { return With("priority", priority) }

// AtLeastOnce lets Send return when the peer has handled the message. It is sent again if need be.
func AtLeastOnce() Option { return With("delivery", "at-least-once") }

// Shared lets other programs at the same agent handle the type, too. They take turns.
func Shared() Option { return With("isShared", true) }

// At names the agent that keeps a queue of jobs.
func At(keeper string) Option { return With("at", keeper) }

// Concurrency is the number of jobs that a worker runs at the same time.
func Concurrency(jobs int) Option { return With("concurrency", jobs) }

// timeoutMax is the longest timeout that an agent takes.
const timeoutMax = 24 * time.Hour

// withDeadline adds the deadline of the context, unless the options have a timeout.
func withDeadline(ctx context.Context, options []Option) []Option {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline || slices.ContainsFunc(options, func(one Option) bool { return one.name == "timeoutMs" }) {
		return options
	}
	left := max(0, min(time.Until(deadline), timeoutMax-time.Millisecond))
	// Rounded up, so that the context ends first.
	return append([]Option{Timeout(left + time.Millisecond)}, options...)
}

// parametersOf adds the options to the parameters of a method.
func parametersOf(parameters map[string]any, options []Option) map[string]any {
	for _, option := range options {
		parameters[option.name] = option.value
	}
	return parameters
}

// encodeOptions keeps the order in which they are given.
func encodeOptions(options []Option) (string, error) {
	if len(options) == 0 {
		return "", nil
	}
	text := []byte{'{'}
	for at, option := range options {
		if at > 0 {
			text = append(text, ',')
		}
		name, _ := json.Marshal(option.name)
		value, err := marshal(option.value)
		if err != nil {
			return "", err
		}
		text = append(append(append(text, name...), ':'), value...)
	}
	return string(append(text, '}')), nil
}
