// A worker keeps the result of its last task of each kind. It gets the same task again if its result was lost with a
// connection, or with a coordinator that has started again, and then it only has to send the result.

import { type Clock, hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { canonicalJson, type TaskAssignment } from '@myelin/wire'

export interface Kept<Value> {
  readonly value: Value
  /** How long its computation has taken. */
  readonly seconds: number
}

/** What makes two tasks the same. Their ids do not, since a coordinator that starts again gives out new ones. */
export function identityOf({ kind, round, parameters, body }: TaskAssignment): string {
  return hexEncode(sha256(utf8Encode(canonicalJson({ kind, round, parameters })), body))
}

export class KeptResults<Value> {
  readonly #clock: Clock
  readonly #slots = new Map<string, Kept<Value> & { readonly identity: string }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  find(identity: string): Kept<Value> | undefined {
    return this.#slots.values().find((kept) => kept.identity === identity)
  }

  /** Computes a result and keeps it in place of the one in this slot. */
  async make(slot: string, identity: string, compute: () => Promise<Value>): Promise<Value> {
    this.forget(slot)
    const startedMs = this.#clock.monotonicMs()
    const value = await compute()
    const seconds = (this.#clock.monotonicMs() - startedMs) / 1000
    this.#slots.set(slot, { identity, value, seconds })
    return value
  }

  forget(slot: string): void {
    this.#slots.delete(slot)
  }
}
