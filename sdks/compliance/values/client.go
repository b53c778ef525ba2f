// The client of the table in Go. README.md has the commands, and the test writes rows.go.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"myelin"
)

const name = "go"

var (
	ctx  = context.Background()
	seen = make(chan string, 16)
)

func must[Value any](value Value, err error) Value {
	if err != nil {
		panic(err)
	}
	return value
}

func wrapped(row, label string) any { return map[string]any{"row": label, "field": []any{rows[row]}} }

// verdict compares texts, which tell NaN and -0 apart.
func verdict(value map[string]any) string {
	row, _ := value["row"].(string)
	if text := fmt.Sprintf("%#v", value); text != fmt.Sprintf("%#v", wrapped(row, row)) {
		return "different " + text
	}
	return "equal " + row
}

func read(text []byte) (value map[string]any) {
	must(0, myelin.Unmarshal(text, &value))
	return value
}

func call(near, far *myelin.Agent, kind, to, row, label string) (string, error) {
	value := wrapped(row, label)
	payload, _ := json.Marshal(value)
	switch kind {
	case "next":
		return <-seen, nil
	case "send":
		return "ok", near.Send(ctx, far.ID, to, payload)
	case "mail":
		_, err := near.Mail(ctx, far.ID, to, payload, "stored")
		return "ok", err
	case "publish":
		_, err := near.Publish(ctx, to, payload, myelin.With("type", "json"))
		return "ok", err
	case "request":
		return verdict(read(must(near.Request(ctx, far.ID, to, payload)).Payload)), nil
	case "job":
		job, err := near.Submit(ctx, to, value)
		if err != nil {
			return "", err
		}
		var result map[string]any
		err = job.Result(ctx, &result)
		return verdict(result), err
	case "vault-set":
		return "ok", near.Vaults().Set(ctx, myelin.VaultSetParams{Vault: "table", Key: to, Value: value})
	case "vault-get":
		return verdict(read(must(near.Vaults().Get(ctx, myelin.VaultGetParams{Vault: "table", Key: to})).Value)), nil
	case "cluster-set":
		_, err := near.Cluster().Put(ctx, myelin.ClusterPutParams{Key: to, Value: rows[row].(myelin.Bytes)})
		return "ok", err
	}
	entry := must(near.Cluster().Get(ctx, myelin.ClusterGetParams{Key: to}))
	return verdict(map[string]any{"row": "bytes", "field": []any{entry.Value}}), nil
}

func main() {
	near, far := must(myelin.Dial(ctx, os.Args[1], myelin.Limits{})), must(myelin.Dial(ctx, os.Args[2], myelin.Limits{}))
	echo := func(_ context.Context, message *myelin.Message) ([]byte, error) {
		seen <- verdict(read(message.Payload))
		return message.Payload, nil
	}
	must(far.Handle(ctx, name, echo))
	must(far.Subscribe(ctx, name, echo))
	must(near.Work(ctx, name, func(_ context.Context, job *myelin.RunningJob) (any, error) {
		input := read(job.Input)
		seen <- verdict(input)
		return input, nil
	}))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := append(strings.Fields(lines.Text()), "", "", "")
		said, err := call(near, far, words[0], words[1], words[2], words[3])
		if err != nil {
			said = "refused " + err.Error()
		}
		fmt.Println(said)
	}
}
