// Clients that read, write, and compare and set the same few values at once, through any member, and write down what they were
// told. Whether that makes sense is judged afterwards.

import { setTimeout as sleep } from 'node:timers/promises'
import { utf8Decode, utf8Encode } from '@myelin/base'
import {
  checkHistory,
  drawHistory,
  type KeyValueCall,
  keyValueStore,
  type Operation,
  type Value,
} from '@myelin/testkit/histories'
import type { ClusterMember } from './member.ts'

export type KeyValueOperation = Operation<KeyValueCall, Value>

const patienceMs = 4000
const restMsMax = 40

interface Read {
  readonly value: string | null
  readonly revision: number
}

export class Clients {
  /** By key, in the order of the answers. */
  readonly history = new Map<string, KeyValueOperation[]>()
  readonly #members: readonly ClusterMember[]
  #written = 0

  constructor(members: readonly ClusterMember[]) {
    this.#members = members
  }

  get calls(): number {
    return [...this.history.values()].reduce((sum, { length }) => sum + length, 0)
  }

  /** Calls whose outcome nobody learned. */
  get unanswered(): number {
    const all = [...this.history.values()].flat()
    return all.filter(({ answered }) => answered === undefined).length
  }

  /** Works on these keys until the signal. */
  async work(client: string, keys: readonly string[], signal: AbortSignal): Promise<void> {
    let seen: (Read & { readonly key: string }) | undefined
    while (!signal.aborted) {
      const key = pick(keys)
      const member = pick(this.#members)
      const choice = Math.random()
      if (choice < 0.4) {
        const read = await this.get(client, member, key)
        if (read !== undefined) seen = { ...read, key }
      } else if (choice < 0.7 || seen === undefined) await this.#put(client, member, key)
      else {
        await this.#put(client, member, seen.key, seen)
        seen = undefined
      }
      await sleep(Math.random() * restMsMax)
    }
  }

  /** Undefined without an answer, which leaves no trace: a read has no effect. */
  async get(client: string, member: ClusterMember, key: string): Promise<Read | undefined> {
    const calledAt = performance.now()
    const signal = AbortSignal.timeout(patienceMs)
    const found = await member.control?.call('cluster-get', { key }, { signal }).catch(() => {})
    if (found === undefined) return undefined
    const text = found.value === undefined ? null : textOf(found.value)
    const answered = { at: performance.now(), answer: text }
    this.#note(key, { client, call: { kind: 'get', key }, calledAt, answered })
    return { value: text, revision: found.revision }
  }

  /** Each value is written once, so a revision stands for the value that was read with it. */
  async #put(client: string, member: ClusterMember, key: string, seen?: Read): Promise<void> {
    const { control } = member
    if (control === undefined) return
    this.#written += 1
    const to = `${this.#written}`
    const call: KeyValueCall =
      seen === undefined
        ? { kind: 'put', key, value: to }
        : { kind: 'cas', key, from: seen.value, to }
    const params = {
      key,
      value: utf8Encode(to),
      ...(seen !== undefined && { if: seen.revision }),
    }
    const calledAt = performance.now()
    const signal = AbortSignal.timeout(patienceMs)
    const stored = await control.call('cluster-put', params, { signal }).catch(() => undefined)
    const answered = stored && { at: performance.now(), answer: stored.isDone }
    this.#note(key, { client, call, calledAt, answered })
  }

  /** What does not hold: answers that no order of the calls explains. */
  faultsOf(key: string): readonly string[] {
    const judged = checkHistory(keyValueStore, this.history.get(key) ?? [])
    if (judged.verdict === 'linearizable') return []
    if (judged.verdict === 'unknown') return [`${key}: the history is too long to judge`]
    const drawn = drawHistory(keyValueStore, judged.operations).join('\n')
    return [`${key}: no order explains these answers\n${drawn}`]
  }

  #note(key: string, operation: KeyValueOperation): void {
    const known = this.history.get(key)
    if (known === undefined) this.history.set(key, [operation])
    else known.push(operation)
  }
}

const textOf = (value: Uint8Array): string => utf8Decode(value) ?? ''

function pick<Item>(items: readonly Item[]): Item {
  return items[Math.floor(Math.random() * items.length)] as Item
}
