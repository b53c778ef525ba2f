// Command compliance runs the commands of sdks/compliance with this package.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing/iotest"
	"time"

	"myelin"
)

// driver holds one connection, and what was opened on it.
type driver struct {
	*myelin.Agent
	listeners map[string]io.Closer
	stream    *myelin.Stream
	messages  chan *myelin.Message
	release   chan struct{}
	stumble   sync.Once
	events    events
	// cancel ends the request of ask, part and stop use what is being read.
	cancel func() error
	part   func() (string, error)
	stop   func()
	job    *myelin.Job
	worker *myelin.Worker
	typed  typed
}

// A command has a number of words, and then a text that may contain spaces.
type command struct {
	words int
	run   func(*driver, context.Context, []string, []byte) (string, error)
}

var commands = map[string]command{
	"connect": {3, func(d *driver, ctx context.Context, w []string, _ []byte) (_ string, err error) {
		d.Agent, err = myelin.Dial(ctx, w[0], myelin.Limits{Types: list(w[1]), Peers: list(w[2])})
		return "", err
	}},
	"start": {0, func(d *driver, ctx context.Context, _ []string, text []byte) (_ string, err error) {
		d.Agent, err = myelin.Start(ctx, strings.Fields(string(text))...)
		return "", err
	}},
	"close": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		return "", d.Close()
	}},
	"send": {2, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		return "", d.Send(ctx, w[0], w[1], text)
	}},
	"deliver": {2, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		return "", d.Send(ctx, w[0], w[1], text, myelin.AtLeastOnce())
	}},
	"burst": {3, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		count, _ := strconv.Atoi(w[2])
		sent := make(chan error)
		for range make([]struct{}, count) {
			go func() { sent <- d.Send(ctx, w[0], w[1], text) }()
		}
		var failures []error
		for range make([]struct{}, count) {
			failures = append(failures, <-sent)
		}
		return "", errors.Join(failures...)
	}},
	"mail": {3, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		receipt, err := d.Mail(ctx, w[0], w[1], text, w[2])
		if receipt == nil {
			return "", err
		}
		return receipt.Level, err
	}},
	"keyed": {3, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		_, err := d.Mail(ctx, w[0], "note", text, w[2], myelin.With("idempotencyKey", w[1]))
		return "", err
	}},
	"request": {3, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		var options []myelin.Option
		if limit, _ := strconv.Atoi(w[2]); limit > 0 {
			options = append(options, myelin.Timeout(time.Duration(limit)*time.Millisecond))
		} else {
			// The deadline of the command would become that of the request.
			ctx = context.WithoutCancel(ctx)
		}
		return describeAnswer(d.Request(ctx, w[0], w[1], text, options...))
	}},
	"handle": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Handle(ctx, w[0], d.obey))
	}},
	"share": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Handle(ctx, w[0], d.obey, myelin.Shared()))
	}},
	"subscribe": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Subscribe(ctx, w[0], d.obey))
	}},
	"inbox": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Inbox(ctx, list(w[0]), d.obey))
	}},
	"accept": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Accept(ctx, w[0], func(stream *myelin.Stream) { _, _ = io.Copy(stream, stream) }))
	}},
	"leave": {1, func(d *driver, _ context.Context, w []string, _ []byte) (string, error) {
		return "", d.listeners[w[0]].Close()
	}},
	"next": {0, func(d *driver, ctx context.Context, _ []string, _ []byte) (string, error) {
		select {
		case message := <-d.messages:
			return message.Type + " " + describe(message.Payload), nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}},
	"release": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		close(d.release)
		return "", nil
	}},
	"publish": {1, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		delivered, err := d.Publish(ctx, w[0], text)
		return strconv.Itoa(delivered), err
	}},
	"stream": {2, func(d *driver, ctx context.Context, w []string, _ []byte) (_ string, err error) {
		d.stream, err = d.OpenStream(ctx, w[0], w[1])
		return "", err
	}},
	"write": {0, func(d *driver, _ context.Context, _ []string, text []byte) (string, error) {
		_, err := d.stream.Write(text)
		return "", err
	}},
	"abandon": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		defer d.stream.Close()
		_, _ = io.Copy(d.stream, iotest.ErrReader(io.ErrUnexpectedEOF))
		return "", nil
	}},
	"end": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		return "", d.stream.CloseWrite()
	}},
	"read": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		text, err := io.ReadAll(d.stream)
		return describe(text), err
	}},
	"call": {1, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		var parameters any
		var result json.RawMessage
		if len(text) > 0 {
			parameters = json.RawMessage(text)
		}
		err := d.Call(ctx, w[0], parameters, &result)
		return string(result), err
	}},
	"reconnect": {3, func(d *driver, ctx context.Context, w []string, _ []byte) (_ string, err error) {
		limits := myelin.Limits{Types: list(w[1]), Peers: list(w[2])}
		d.Agent, err = myelin.DialReconnecting(ctx, w[0], limits, slog.New(slog.NewTextHandler(d.events, nil)))
		return "", err
	}},
	"event": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		event := <-d.events
		select {
		case <-d.Done():
			return "done", nil
		default:
			return event, nil
		}
	}},
}

// events takes the lines of a log.
type events chan string

func (e events) Write(line []byte) (int, error) {
	for text, event := range map[string]string{"reconnecting": "lost", "is back": "back", "refuses": "refused"} {
		if bytes.Contains(line, []byte(text)) {
			e <- event
		}
	}
	return len(line), nil
}

func main() {
	maps.Copy(commands, longCommands)
	maps.Copy(commands, readerCommands)
	lines := bufio.NewReaderSize(os.Stdin, 1<<16)
	d := newDriver()
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "connect ") || strings.HasPrefix(line, "reconnect ") || strings.HasPrefix(line, "start ") {
			// Handlers of the connection before can still run.
			d = newDriver()
		}
		fmt.Println(d.run(line))
	}
}

func newDriver() *driver {
	return &driver{
		listeners: map[string]io.Closer{},
		messages:  make(chan *myelin.Message, 1000),
		events:    make(events, 1000),
		release:   make(chan struct{}),
	}
}

func (d *driver) run(line string) string {
	name, rest, _ := strings.Cut(line, " ")
	command, isKnown := commands[name]
	if !isKnown {
		return "error UNKNOWN_COMMAND"
	}
	words := strings.SplitN(rest, " ", command.words+1)
	text := ""
	if len(words) > command.words {
		text = words[command.words]
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	result, err := command.run(d, ctx, words, payloadOf(text))
	if err != nil {
		if code := myelin.CodeOf(err); code != "" {
			return "error " + code
		}
		return "error " + err.Error()
	}
	return strings.TrimSpace("ok " + result)
}

func (d *driver) keep(name string) func(*myelin.Listener, error) (string, error) {
	return func(listener *myelin.Listener, err error) (string, error) {
		d.listeners[name] = listener
		return "", err
	}
}

// obey does what a message says, and answers with its text.
func (d *driver) obey(ctx context.Context, message *myelin.Message) ([]byte, error) {
	d.messages <- message
	var err error
	switch string(message.Payload) {
	case "refuse":
		err = myelin.Refuse("not today")
	case "break":
		err = errors.New("a secret of the program")
	case "stumble":
		d.stumble.Do(func() { err = errors.New("for the first time") })
	case "wait":
		err = d.awaitCancellation(ctx)
	case "deadline":
		if deadline, _ := ctx.Deadline(); time.Until(deadline) > 0 && time.Until(deadline) <= 10*time.Second {
			return []byte("soon"), nil
		}
	case "slow":
		time.Sleep(time.Second)
	case "hold":
		select {
		case <-d.release:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return message.Payload, err
}

func describeAnswer(answer *myelin.Answer, err error) (string, error) {
	if err != nil {
		return "", err
	}
	return answer.Type + " " + describe(answer.Payload), nil
}

func list(word string) []string {
	if word == "-" {
		return nil
	}
	return strings.Split(word, ",")
}

// payloadOf reads a text: - is empty, and *N is N times x.
func payloadOf(text string) []byte {
	if text == "-" {
		return nil
	}
	if count, err := strconv.Atoi(strings.TrimPrefix(text, "*")); err == nil && text[0] == '*' {
		return bytes.Repeat([]byte("x"), count)
	}
	return []byte(text)
}

// describe is the reverse of payloadOf.
func describe(payload []byte) string {
	if len(payload) == 0 {
		return "-"
	}
	if len(payload) > 100 && bytes.Count(payload, []byte("x")) == len(payload) {
		return fmt.Sprintf("*%d", len(payload))
	}
	return string(payload)
}
