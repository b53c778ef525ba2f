package myelin

import (
	"context"
	"encoding/json"
	"reflect"
	"strings"
)

// Bytes are bytes among the parameters and results of methods, also inside a value of your own.
// A plain []byte would become a text.
type Bytes []byte

type taggedBytes struct {
	Bytes []byte `json:"$bytes"`
}

// MarshalJSON writes the form that the agent reads as bytes.
func (b Bytes) MarshalJSON() ([]byte, error) {
	return json.Marshal(taggedBytes{append([]byte{}, b...)})
}

// UnmarshalJSON reads the form in which the agent writes bytes.
func (b *Bytes) UnmarshalJSON(text []byte) error {
	var tagged taggedBytes
	err := json.Unmarshal(text, &tagged)
	*b = tagged.Bytes
	return err
}

// Ptr returns a pointer to a value, for an optional parameter whose zero value has a meaning.
func Ptr[T any](value T) *T { return &value }

// Items are the values of a method that streams.
type Items[T any] struct{ values *Values }

// Next waits for the next value. It returns io.EOF after the last one.
func (i *Items[T]) Next() (item T, err error) {
	err = i.values.Next(&item)
	return item, err
}

// Close ends the method.
func (i *Items[T]) Close() { i.values.Close() }

func do(ctx context.Context, agent *Agent, method string, params any) error {
	return agent.Call(ctx, method, givenFields(params), nil)
}

func call[T any](ctx context.Context, agent *Agent, method string, params any) (result T, err error) {
	err = agent.Call(ctx, method, givenFields(params), &result)
	return result, err
}

func follow[T any](ctx context.Context, agent *Agent, method string, params any) (*Items[T], error) {
	values, err := agent.Follow(ctx, method, givenFields(params))
	if err != nil {
		return nil, err
	}
	return &Items[T]{values}, nil
}

// givenFields leaves out the optional fields that are not set. Unlike encoding/json, it keeps a list
// that is empty: no roles are not the default roles.
func givenFields(params any) map[string]any {
	given := map[string]any{}
	if params == nil {
		return given
	}
	fields := reflect.ValueOf(params)
	for at := 0; at < fields.NumField(); at++ {
		name, _, isOptional := strings.Cut(fields.Type().Field(at).Tag.Get("json"), ",")
		if field := fields.Field(at); !isOptional || !field.IsZero() {
			given[name] = field.Interface()
		}
	}
	return given
}
