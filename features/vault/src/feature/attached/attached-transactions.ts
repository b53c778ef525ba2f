// The writes and transactions of an attached program. They are checked, encoded and ordered here by the
// code that an own agent uses. At its first read, a transaction also takes its turn at the agent, so
// that no other program changes what it has read. One that only writes is a single call.

import type { DoorMethods, HeldLock } from '@myelin/feature'
import type { AsyncReads } from '@myelin/feature/attached'
import { type PendingRead, requireAwaited } from '@myelin/feature/attached'
import type { Change } from '../../batches/content.ts'
import { decodeSum } from '../../batches/value-codec.ts'
import { entryAfter, readableValue } from '../../entry-value.ts'
import type { WriteTerms } from '../../replica/writer.ts'
import {
  beginDraft,
  isEntryKey,
  isTooLong,
  requireFitting,
  type VaultTransaction,
} from '../../transaction.ts'
import { isThenable, Transactions } from '../../transactions.ts'
import type { DoorChange, VaultMethods } from '../protocol.ts'
import type { DoorTransaction } from './door-vault.ts'
import type { VaultClient } from './vault-client.ts'

type Changing = (transaction: DoorTransaction<AsyncReads>) => unknown
type ScopedMethod = `vault-${'get' | 'updates' | 'commit' | Change['kind']}`

interface LockTerms extends WriteTerms {
  readonly lock?: HeldLock | undefined
}

/** The time in which the function of a transaction runs, with those that it calls. */
interface Turn {
  readonly reads: PendingRead<unknown>[]
  readonly ending: AbortController
  /** Set from the first read on. */
  opening?: Promise<void>
  /** The reads that wait for the opening. Until they are sent, it holds back no other call. */
  waiting?: (() => void)[] | undefined
  /** The connection that has the turn at the agent. No other can go on with it. */
  held?: { readonly methods: DoorMethods<VaultMethods>; readonly number: number }
}

export class AttachedTransactions {
  readonly #client: VaultClient
  readonly #vault: string
  readonly #order: Transactions
  readonly #unfinished = new Set<Promise<unknown>>()
  #turn: Turn | undefined

  constructor(client: VaultClient, vault: string) {
    this.#client = client
    this.#vault = vault
    // The agent has the entries, and checks the rights.
    this.#order = new Transactions({
      writer: {
        write: (changes, terms) => this.#write(changes as readonly Change[], terms),
        pending: () => [],
      },
      changesOf: () => [],
      requireKeys: () => {},
      requireRight: () => {},
    })
  }

  /** Starts a read. A transaction that has not awaited one of its reads stores nothing. */
  read<Value>(call: string, read: () => Promise<Value>): PendingRead<Value> {
    const pending = this.#client.read(call, read)
    this.#callingTurn?.reads.push(pending)
    return pending
  }

  /** Reads the changes of which an entry consists. */
  async entry(key: string, turn = this.#callingTurn): Promise<readonly Change[]> {
    if (!canExist(key)) return []
    return (await this.#ask(turn, 'vault-get', key)).value as readonly Change[]
  }

  async updates(key: string): Promise<readonly Uint8Array[]> {
    if (!canExist(key)) return []
    return (await this.#ask(this.#callingTurn, 'vault-updates', key)).updates
  }

  single(change: (transaction: VaultTransaction) => void, lock?: HeldLock): Promise<number> {
    const terms: LockTerms = { lock }
    return this.#track(this.#order.single(change, terms))
  }

  run(change: Changing, lock?: HeldLock): Promise<number> {
    const outer = this.#callingTurn
    let stored: Promise<number> | undefined
    const ran = this.#order.run((scheduled) => {
      const turn = outer ?? { reads: [], ending: new AbortController() }
      this.#turn = turn
      const store = (changes: readonly Change[]) => {
        stored = outer ? this.#commit(changes, turn, lock) : this.#end(changes, turn, lock)
        // It is awaited when the turn has been passed on.
        stored.catch(() => {})
      }
      return this.#collect(change, { turn, scheduled, store })
    })
    return this.#track(ran.then(() => stored ?? 0))
  }

  async flush(): Promise<void> {
    if (!this.#order.isInside) await Promise.allSettled(this.#unfinished)
  }

  get #callingTurn(): Turn | undefined {
    return this.#order.isInside ? this.#turn : undefined
  }

  /** `store` is called once: within this call unless `change` returns a promise, and without changes if it fails. */
  #collect(
    change: Changing,
    parts: { turn: Turn; scheduled: VaultTransaction; store(changes: readonly Change[]): void },
  ): Promise<void> | undefined {
    const { turn, scheduled, store } = parts
    const firstRead = turn.reads.length
    const { transaction: draft, end, changesOf } = beginDraft({ read: () => [], requireRight() {} })
    const get = (key: string) => {
      scheduled.get(key)
      const own = changesOf(key)
      return this.read('transaction.get', async () =>
        readableValue(key, entryAfter(await this.entry(key, turn), own)),
      )
    }
    const set = (key: string, value: unknown) => {
      requireAwaited(value)
      draft.set(key, value)
    }
    const fail = (error: unknown): never => {
      end()
      store([])
      throw error
    }
    const finish = (): undefined => {
      const ignored = turn.reads.slice(firstRead).find(({ isAwaited }) => !isAwaited)
      if (ignored !== undefined) throw ignored.misuse()
      requireFitting(end())
      store(end())
    }
    try {
      const result = change({ ...draft, get: get as DoorTransaction<AsyncReads>['get'], set })
      return isThenable(result) ? Promise.resolve(result).then(finish).catch(fail) : finish()
    } catch (error) {
      return fail(error)
    }
  }

  #noteRead(key: string, turn: Turn | undefined): void {
    if (turn === undefined) return
    this.#order.read(key)
    if (turn.opening !== undefined) return
    turn.waiting = []
    turn.opening = this.#client.send(async (methods) => {
      const params = { vault: this.#vault }
      const begun = await methods.follow('vault-transaction', params, turn.ending.signal)
      const { value } = await begun[Symbol.asyncIterator]().next()
      turn.held = { methods, number: value.transaction }
    })
    const send = () => this.#sendWaiting(turn)
    turn.opening.then(send, send)
  }

  /** From now on, all calls are sent behind the opening. */
  #sendWaiting(turn: Turn | undefined): void {
    if (turn?.waiting === undefined) return
    const { waiting, opening } = turn
    turn.waiting = undefined
    this.#client.before(opening as Promise<void>)
    for (const send of waiting) send()
  }

  /** Another program may have the turn for long, and wait for an answer of this one. */
  #ask<Name extends 'vault-get' | 'vault-updates'>(
    turn: Turn | undefined,
    method: Name,
    key: string,
  ): Promise<VaultMethods[Name]['result']> {
    this.#noteRead(key, turn)
    const waiting = turn?.waiting
    const call = () => this.#call(turn, method, { key })
    return waiting ? new Promise((resolve) => waiting.push(() => resolve(call()))) : call()
  }

  async #write([change]: readonly Change[], { lock }: LockTerms = {}): Promise<number> {
    const { kind, key, value } = doorChange(change as Change)
    const field = { set: { value }, add: { amount: value }, append: { update: value }, delete: {} }
    await this.#call(this.#callingTurn, `vault-${kind}`, { key, ...field[kind], lock })
    return 0
  }

  /** Stores changes without ending the turn. */
  async #commit(changes: readonly Change[], turn: Turn, lock?: HeldLock): Promise<number> {
    if (changes.length === 0) return 0
    const params = { changes: changes.map(doorChange), lock }
    return (await this.#call(turn, 'vault-commit', params)).batch ?? 0
  }

  async #end(changes: readonly Change[], turn: Turn, lock?: HeldLock): Promise<number> {
    if (turn.opening === undefined) return await this.#commit(changes, turn, lock)
    const params = { changes: changes.map(doorChange), lock: changes.length > 0 ? lock : undefined }
    const committed = this.#call(turn, 'vault-commit', params, 'transaction')
    // The agent ends the turn a moment after the call, in which later writes would overtake it.
    const { batch = 0 } = await this.#client.before(committed.finally(() => turn.ending.abort()))
    return batch
  }

  /** `field` is the parameter that gets the number of the transaction, if the turn has one. */
  #call<Name extends ScopedMethod>(
    turn: Turn | undefined,
    method: Name,
    { lock, ...given }: { readonly lock?: HeldLock | undefined } & Record<string, unknown>,
    field: 'within' | 'transaction' = 'within',
  ): Promise<VaultMethods[Name]['result']> {
    const opening = turn?.opening
    this.#sendWaiting(turn)
    return this.#client.send((methods) => {
      const params = {
        ...given,
        ...this.#client.lockParams(lock),
        vault: this.#vault,
        isExact: true,
      }
      if (opening === undefined) return methods.call(method, params as never)
      // The opening has settled by now, and has failed if nothing is held.
      if (turn?.held === undefined) return opening as never
      return turn.held.methods.call(method, { ...params, [field]: turn.held.number } as never)
    })
  }

  #track(work: Promise<number>): Promise<number> {
    const forget = () => this.#unfinished.delete(work)
    this.#unfinished.add(work)
    work.then(forget, forget)
    return this.#client.door.hold(work)
  }
}

/** False for a key under which nothing can be stored. Throws for what is no text. */
export function canExist(key: string): boolean {
  requireAwaited(key)
  return isEntryKey(key) && !isTooLong(key)
}

function doorChange({ kind, key, value }: Change): DoorChange {
  if (kind === 'delete') return { kind, key }
  return { kind, key, value: kind === 'add' ? decodeSum(value) : value }
}
