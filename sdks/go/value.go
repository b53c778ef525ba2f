package myelin

// How values cross the door (docs/reference/messages.md#values). They follow encoding/json, apart from what that
// would change.

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"
)

// exactMax is the largest integer up to which a float64 holds all integers.
const exactMax = 1<<53 - 1

var writing = jsonv2.JoinOptions(
	json.DefaultOptionsV1(),
	// An error then has the path of its field.
	json.ReportErrorsWithLegacySemantics(false),
	jsontext.AllowInvalidUTF8(false),
	jsonv2.WithMarshalers(jsonv2.JoinMarshalers(
		jsonv2.MarshalToFunc(writeFloat[float64]),
		jsonv2.MarshalToFunc(writeFloat[float32]),
		jsonv2.MarshalToFunc(writeMap[any]),
		jsonv2.MarshalToFunc(writeMap[string]),
	)),
)

var reading = jsonv2.JoinOptions(
	json.DefaultOptionsV1(),
	jsonv2.WithUnmarshalers(jsonv2.JoinUnmarshalers(
		jsonv2.UnmarshalFromFunc(readAny),
		jsonv2.UnmarshalFromFunc(readTagged[float64]),
		jsonv2.UnmarshalFromFunc(readTagged[float32]),
		jsonv2.UnmarshalFromFunc(readTagged[[]byte]),
		jsonv2.UnmarshalFromFunc(readMap),
	)),
)

// Unmarshal decodes a value of a job or a vault as [json.Unmarshal] does, and also reads NaN, infinities
// and bytes. In an any, bytes become [Bytes], and an integer beyond 2^53 an int64 or a uint64.
func Unmarshal(value []byte, target any) error {
	return jsonv2.Unmarshal(value, target, reading)
}

func marshal(value any) ([]byte, error) {
	text, err := jsonv2.Marshal(value, writing)
	if err != nil {
		return nil, &Error{Code: CodeProtocol, Message: "the value cannot be sent: " + err.Error(), Kind: "usage"}
	}
	return text, nil
}

func writeFloat[Float float32 | float64](encoder *jsontext.Encoder, given Float) error {
	switch number := float64(given); {
	case math.IsNaN(number) || math.IsInf(number, 0):
		name := strings.NewReplacer("+", "", "Inf", "Infinity").Replace(fmt.Sprint(number))
		return encoder.WriteValue(fmt.Appendf(nil, `{"$float":%q}`, name))
	case math.Abs(number) > exactMax:
		// In plain digits, it would be read as an integer, and as another one.
		return encoder.WriteValue(strconv.AppendFloat(nil, number, 'e', -1, 64))
	}
	return errors.ErrUnsupported
}

// ownMap is written as a map without a look at its keys.
type ownMap[Member any] map[string]Member

// writeMap keeps a map whose only key is a tag from being read as what that tag stands for.
func writeMap[Member any](encoder *jsontext.Encoder, members map[string]Member) error {
	if tagOf(members) == "" {
		return errors.ErrUnsupported
	}
	return jsonv2.MarshalEncode(encoder, ownMap[ownMap[Member]]{"$object": members})
}

func tagOf[Member any](members map[string]Member) string {
	if len(members) == 1 {
		for _, tag := range []string{"$bytes", "$integer", "$float", "$msgpack", "$object"} {
			if _, isThere := members[tag]; isThere {
				return tag
			}
		}
	}
	return ""
}

// Msgpack is a MessagePack extension or timestamp that another language has stored, as it is encoded.
type Msgpack struct {
	Encoded []byte `json:"$msgpack"`
}

func readAny(decoder *jsontext.Decoder, target *any) error {
	if *target != nil {
		return errors.ErrUnsupported
	}
	text, err := decoder.ReadValue()
	if err != nil {
		return err
	}
	numbers := json.NewDecoder(bytes.NewReader(text))
	numbers.UseNumber()
	var read any
	err = numbers.Decode(&read)
	*target = untagged(read)
	return err
}

func readTagged[Value float32 | float64 | []byte](decoder *jsontext.Decoder, target *Value) error {
	if decoder.PeekKind() != '{' {
		return errors.ErrUnsupported
	}
	var read any
	if err := readAny(decoder, &read); err != nil {
		return err
	}
	if content, isBytes := read.(Bytes); isBytes {
		read = []byte(content)
	} else if number, isNumber := read.(float64); isNumber {
		if _, isNarrow := any(*target).(float32); isNarrow {
			read = float32(number)
		}
	}
	value, fits := read.(Value)
	if !fits {
		return fmt.Errorf("the value is a %T", read)
	}
	*target = value
	return nil
}

// readMap reads an object whose only key is a tag. It adds to the map, as encoding/json does.
func readMap(decoder *jsontext.Decoder, target *map[string]any) error {
	if decoder.PeekKind() != '{' {
		return errors.ErrUnsupported
	}
	var read any
	if err := readAny(decoder, &read); err != nil {
		return err
	}
	members, isMap := read.(map[string]any)
	if !isMap {
		return fmt.Errorf("the value is a %T", read)
	}
	if *target == nil {
		*target = members
	} else {
		maps.Copy(*target, members)
	}
	return nil
}

func untagged(value any) any {
	switch value := value.(type) {
	case json.Number:
		return numberOf(value.String())
	case []any:
		for at, item := range value {
			value[at] = untagged(item)
		}
	case map[string]any:
		tag := tagOf(value)
		text, _ := value[tag].(string)
		switch tag {
		case "$integer", "$float":
			return numberOf(text)
		case "$bytes":
			content, _ := base64.StdEncoding.DecodeString(text)
			return Bytes(content)
		case "$msgpack":
			content, _ := base64.StdEncoding.DecodeString(text)
			return Msgpack{content}
		case "$object":
			value, _ = value[tag].(map[string]any)
		}
		for key, member := range value {
			value[key] = untagged(member)
		}
		return value
	}
	return value
}

func numberOf(text string) any {
	number, _ := strconv.ParseFloat(text, 64)
	if math.Abs(number) > exactMax {
		if integer, err := strconv.ParseInt(text, 10, 64); err == nil {
			return integer
		}
		if integer, err := strconv.ParseUint(text, 10, 64); err == nil {
			return integer
		}
	}
	return number
}
