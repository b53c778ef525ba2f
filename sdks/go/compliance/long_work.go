package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"myelin"
)

// longCommands cancel, stream and run jobs. What they open outlives the context of its command.
var longCommands = map[string]command{
	"ask": {2, func(d *driver, _ context.Context, w []string, text []byte) (string, error) {
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() {
			_, err := d.Request(ctx, w[0], w[1], text)
			ended <- err
		}()
		d.cancel = func() error {
			cancel()
			return <-ended
		}
		return "", nil
	}},
	"cancel": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		if err := d.cancel(); !errors.Is(err, context.Canceled) {
			return "answered", err
		}
		return "", nil
	}},
	"ask-stream": {2, func(d *driver, _ context.Context, w []string, text []byte) (string, error) {
		answers, err := d.RequestStream(context.Background(), w[0], w[1], text)
		if err == nil {
			d.stop, d.part = answers.Close, func() (string, error) { return describeAnswer(answers.Next()) }
		}
		return "", err
	}},
	"follow": {1, func(d *driver, _ context.Context, w []string, text []byte) (string, error) {
		values, err := d.Follow(context.Background(), w[0], json.RawMessage(text))
		if err == nil {
			d.stop, d.part = values.Close, func() (string, error) { return jsonOf(values.Next) }
		}
		return "", err
	}},
	"part": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		value, err := d.part()
		if err == io.EOF {
			return "end", nil
		}
		return value, err
	}},
	"stop": {0, func(d *driver, _ context.Context, _ []string, _ []byte) (string, error) {
		d.stop()
		return "", nil
	}},
	"produce": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.HandleStreamed(ctx, w[0], d.produce))
	}},
	"serve": {2, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		return d.keep(w[0])(d.Serve(ctx, w[0], w[1], d.obey))
	}},
	"anycast": {2, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		return describeAnswer(d.Anycast(ctx, w[0], w[1], text))
	}},
	"submit": {2, func(d *driver, ctx context.Context, w []string, text []byte) (_ string, err error) {
		if d.job, err = d.Submit(ctx, w[0], json.RawMessage(text), optionsOf(w[1])...); err != nil {
			return "", err
		}
		return d.job.ID, nil
	}},
	"job": {2, func(d *driver, ctx context.Context, w []string, _ []byte) (_ string, err error) {
		if d.job, err = d.Job(ctx, w[0], optionsOf(w[1])...); err != nil {
			return "", err
		}
		return d.job.Queue, nil
	}},
	"job-parts": {1, func(d *driver, _ context.Context, w []string, _ []byte) (string, error) {
		parts, err := d.job.Parts(context.Background())
		if err != nil {
			return "", err
		}
		if w[0] == "rewinding" {
			parts.OnRewind = func(index int) { d.note("rewind", strconv.Itoa(index)) }
		}
		d.stop, d.part = parts.Close, func() (string, error) { return jsonOf(parts.Next) }
		return "", nil
	}},
	"job-result": {0, func(d *driver, ctx context.Context, _ []string, _ []byte) (string, error) {
		return jsonOf(func(target any) error { return d.job.Result(ctx, target) })
	}},
	"job-status": {0, func(d *driver, ctx context.Context, _ []string, _ []byte) (string, error) {
		status, err := d.job.Status(ctx)
		return fmt.Sprint(status.State, " ", status.Attempt), err
	}},
	"job-cancel": {0, func(d *driver, ctx context.Context, _ []string, _ []byte) (string, error) {
		isCancelled, err := d.job.Cancel(ctx)
		return strconv.FormatBool(isCancelled), err
	}},
	"work": {2, func(d *driver, ctx context.Context, w []string, _ []byte) (_ string, err error) {
		d.worker, err = d.Work(ctx, w[0], d.work, optionsOf(w[1])...)
		d.listeners[w[0]] = d.worker
		return "", err
	}},
	"typed": {0, func(d *driver, ctx context.Context, _ []string, text []byte) (string, error) {
		result, err := d.typed.run(ctx, d.Agent, strings.Fields(string(text)))
		return fmt.Sprint(result), err
	}},
	"drain": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		limit, _ := strconv.Atoi(w[0])
		return "", d.worker.Drain(ctx, time.Duration(limit)*time.Millisecond)
	}},
}

// produce answers with the words of a message.
func (d *driver) produce(ctx context.Context, message *myelin.Message, yield func([]byte) error) error {
	for _, word := range strings.Fields(string(message.Payload)) {
		switch word {
		case "refuse":
			return myelin.Refuse("not today")
		case "break":
			return errors.New("a secret of the program")
		case "flood":
			for yield(payloadOf("*10000")) == nil {
			}
			return d.awaitCancellation(ctx)
		}
		if err := yield(payloadOf(word)); err != nil {
			return err
		}
	}
	return nil
}

// work takes the steps of a job, from its checkpoint on.
func (d *driver) work(ctx context.Context, job *myelin.RunningJob) (_ any, err error) {
	var steps []json.RawMessage
	start := 0
	_ = json.Unmarshal(job.Input, &steps)
	_ = json.Unmarshal(job.Checkpoint, &start)
	for at := start; at < len(steps) && err == nil; at++ {
		switch string(steps[at]) {
		case `"refuse"`:
			err = myelin.Refuse("not today")
		case `"break"`:
			err = errors.New("it broke")
		case `"stumble"`:
			if job.Attempt == 1 {
				err = errors.New("for the first time")
			}
		case `"save"`:
			err = job.Save(at + 1)
		case `"wait"`:
			d.note(job.Queue, "wait")
			err = d.awaitCancellation(ctx)
		default:
			err = job.Yield(steps[at])
		}
	}
	return []int{job.Attempt, start}, err
}

func (d *driver) awaitCancellation(ctx context.Context) error {
	<-ctx.Done()
	code := myelin.CodeOf(context.Cause(ctx))
	if (code == "SESSION_REQUEST_TIMEOUT") != (ctx.Err() == context.DeadlineExceeded) {
		code = ctx.Err().Error() + " for " + code
	}
	d.note("cancelled", code)
	return ctx.Err()
}

func (d *driver) note(kind, text string) {
	d.messages <- &myelin.Message{Type: kind, Payload: []byte(text)}
}

func jsonOf(read func(target any) error) (string, error) {
	var value json.RawMessage
	err := read(&value)
	return string(value), err
}

func optionsOf(word string) (options []myelin.Option) {
	var given map[string]any
	_ = json.Unmarshal([]byte(word), &given)
	for name, value := range given {
		options = append(options, myelin.With(name, value))
	}
	return options
}
