package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"myelin"
)

// typed runs the commands that use the typed methods.
type typed struct {
	changes *myelin.Items[myelin.VaultChange]
	lock    myelin.ClusterLock
}

func (t *typed) run(ctx context.Context, agent *myelin.Agent, w []string) (result any, err error) {
	vaults, cluster := agent.Vaults(), agent.Cluster()
	number := func(at int) int64 { parsed, _ := strconv.ParseInt(w[at], 10, 64); return parsed }
	switch w[0] {
	case "vault-open":
		info, err := vaults.Open(ctx, myelin.VaultOpenParams{Vault: w[1]})
		return info.Name, err
	case "vault-set":
		return "", vaults.Set(ctx, myelin.VaultSetParams{Vault: w[1], Key: w[2], Value: json.RawMessage(w[3])})
	case "vault-get":
		entry, err := vaults.Get(ctx, myelin.VaultGetParams{Vault: w[1], Key: w[2]})
		return string(entry.Value), err
	case "vault-watch":
		t.changes, err = vaults.Changes(context.Background(), myelin.VaultChangesParams{Vault: w[1]})
		return "", err
	case "vault-next":
		change, err := t.changes.Next()
		return change.Kind + " " + change.Key, err
	case "vault-move":
		return "", move(ctx, vaults, w[1], w[2], w[3])
	case "cluster-put":
		written, err := cluster.Put(ctx, myelin.ClusterPutParams{Key: w[1], If: myelin.Ptr(number(2)), Value: []byte(w[3])})
		return written.IsDone, err
	case "cluster-get":
		entry, err := cluster.Get(ctx, myelin.ClusterGetParams{Key: w[1]})
		return string(entry.Value), err
	case "lock":
		held, err := cluster.Lock(context.Background(), myelin.ClusterLockParams{Key: w[1], TimeoutMs: number(2)})
		if err == nil {
			t.lock, err = held.Next()
		}
		return t.lock.Fence > 0, err
	case "unlock":
		released, err := cluster.Unlock(ctx, myelin.ClusterUnlockParams{Lock: t.lock.Lock})
		return released.WasHeld, err
	case "claim":
		claim, err := agent.Claims().Take(ctx, myelin.ClaimTakeParams{Name: w[1]})
		return claim.IsOwn, err
	case "limit":
		limit := &myelin.JobRateLimit{Starts: int(number(2)), PeriodMs: 1000}
		if err := agent.Jobs().Limit(ctx, myelin.JobLimitParams{Queue: w[1], Limit: limit}); err != nil {
			return "", err
		}
		all, err := agent.Jobs().Queues(ctx, myelin.JobQueuesParams{})
		for _, queue := range all.Queues {
			if queue.Queue == w[1] {
				return queue.RateLimit.Starts, nil
			}
		}
		return "", err
	}
	return "", fmt.Errorf("unknown command %s", w[0])
}

func move(ctx context.Context, vaults myelin.Vaults, vault, from, to string) error {
	turn, err := vaults.Transaction(ctx, myelin.VaultTransactionParams{Vault: vault})
	if err != nil {
		return err
	}
	defer turn.Close()
	begun, err := turn.Next()
	if err != nil {
		return err
	}
	entry, err := vaults.Get(ctx, myelin.VaultGetParams{Vault: vault, Key: from, Transaction: &begun.Transaction})
	if err != nil {
		return err
	}
	changes := []myelin.VaultWrite{{Kind: "delete", Key: from}, {Kind: "set", Key: to, Value: entry.Value}}
	return vaults.Commit(ctx, myelin.VaultCommitParams{Vault: vault, Transaction: &begun.Transaction, Changes: changes})
}
