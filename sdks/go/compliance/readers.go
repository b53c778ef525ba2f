package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"myelin"
)

var readerCommands = map[string]command{
	"reader": {2, func(d *driver, ctx context.Context, w []string, text []byte) (string, error) {
		var given map[string]any
		if err := json.Unmarshal(text, &given); err != nil {
			return "", err
		}
		var options []myelin.Option
		for name, value := range given {
			options = append(options, myelin.With(name, value))
		}
		switch w[0] {
		case "group":
			return d.keep(w[1])(d.GroupInbox(ctx, w[1], d.take, options...))
		case "topic":
			return d.keep(w[1])(d.TopicInbox(ctx, w[1], d.take, options...))
		}
		return d.keep(w[1])(d.Inbox(ctx, list(w[1]), d.take, options...))
	}},
	"ended": {1, func(d *driver, ctx context.Context, w []string, _ []byte) (string, error) {
		listener := d.listeners[w[0]].(*myelin.Listener)
		select {
		case <-listener.Done():
			return "", listener.Err()
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}},
}

// take is the handler of a reader.
func (d *driver) take(ctx context.Context, message *myelin.Message) (_ []byte, err error) {
	details, origin := message.Details, message.Details.Topic
	if details.ID != "" {
		origin = "id"
	}
	text := fmt.Sprintf("%s cursor=%d attempts=%d", message.Payload, details.Cursor, details.Attempts)
	if details.Gap != nil {
		text += fmt.Sprintf(" %s=%d", details.Gap.Reason, details.Gap.Count)
	}
	d.messages <- &myelin.Message{Type: origin, Payload: []byte(text)}
	switch string(message.Payload) {
	case "refuse":
		err = myelin.Refuse("not today")
	case "break":
		_, err = d.Request(ctx, "peer", "refuse", nil)
	case "panic":
		panic("as the case asks")
	case "later":
		d.stumble.Do(func() { err = myelin.Release(3 * time.Second) })
	case "hold":
		select {
		case <-d.release:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return nil, err
}
