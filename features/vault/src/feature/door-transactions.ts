// Transactions of programs at the door. One that reads keeps its turn from call to call, as one of this
// process does while it awaits something, and stores nothing unless it is committed.

import { emptyBytes } from '@myelin/base'
import {
  type CallBasics,
  type HeldLock,
  lockOption,
  parameterFault,
  perConnection,
} from '@myelin/feature'
import { AsyncLocalStorage } from '#platform'
import type { Change } from '../batches/content.ts'
import { bytesWithFloats, fromForeign } from '../batches/foreign-values.ts'
import type { VaultTransaction } from '../transaction.ts'
import type { Vault } from '../vault.ts'
import { fromExact } from './exact-values.ts'
import type { Locked, Placed, Staged } from './protocol.ts'

interface OpenTransaction {
  readonly vault: Vault
  readonly draft: VaultTransaction
  /** Runs code as if the function of the transaction had called it. */
  readonly inside: ReturnType<typeof AsyncLocalStorage.snapshot>
  /** The last change of each entry, if it has set or deleted it or added to it. */
  readonly changed: Map<string, Change>
  /** Resolves with the lock that the commit requires. */
  readonly end: PromiseWithResolvers<HeldLock | undefined>
  stored(): Promise<number>
}

const transactionsOf = perConnection(() => ({ open: new Map<number, OpenTransaction>(), count: 0 }))

export async function beginTransaction(
  vault: Vault,
  placed: Placed,
  call: CallBasics,
): Promise<AsyncIterable<{ readonly transaction: number }>> {
  const own = transactionsOf(call)
  const number = ++own.count
  const [turn, end] = [Promise.withResolvers<void>(), Promise.withResolvers<HeldLock | undefined>()]
  const ended = end.promise.catch(() => {}).then(() => void own.open.delete(number))
  call.signal.throwIfAborted()
  call.signal.addEventListener('abort', () => end.reject(call.signal.reason))
  let required: HeldLock | undefined
  const lock = { assertHeld: () => required?.assertHeld() }
  const stored: Promise<number> = within(placed, call, () =>
    vault.transaction(
      async (draft) => {
        call.signal.throwIfAborted()
        const inside = AsyncLocalStorage.snapshot()
        own.open.set(number, {
          vault,
          draft,
          inside,
          changed: new Map(),
          end,
          stored: () => stored,
        })
        turn.resolve()
        required = await end.promise
      },
      { lock },
    ),
  )
  await Promise.race([turn.promise, stored, end.promise])
  return (async function* () {
    yield { transaction: number }
    await ended
  })()
}

/** Returns a value of a transaction, and its bytes if they say more. */
export function readInTransaction(vault: Vault, asked: Staged & { key: string }, call: CallBasics) {
  const { draft, inside, changed } = staged(vault, asked, call)
  const { key } = asked
  const own = changed.get(key)
  const value = draft.get(key)
  return { value, bytes: bytesWithFloats(own ? [own] : inside(() => vault.entry(key))) }
}

export async function commit(
  vault: Vault,
  asked: Staged & Locked,
  call: CallBasics,
): Promise<number> {
  if (asked.transaction === undefined) {
    const write = (draft: VaultTransaction) => apply(draft, asked, call)
    return await within(asked, call, () => vault.transaction(write, lockOption(asked.lock, call)))
  }
  const { end, stored } = staged(vault, asked, call)
  transactionsOf(call).open.delete(asked.transaction)
  // The transaction ends in any case, also if its lock is gone.
  end.resolve({ assertHeld: () => lockOption(asked.lock, call).lock?.assertHeld() })
  return await stored()
}

/** A transaction that has ended holds nothing up, so it does not matter. */
export function within<Value>(placed: Placed, call: CallBasics, work: () => Value): Value {
  const open =
    placed.within === undefined ? undefined : transactionsOf(call).open.get(placed.within)
  return open === undefined ? work() : open.inside(work)
}

/** A refused change ends the transaction, because its caller cannot tell which others were made. */
function staged(vault: Vault, asked: Staged, call: CallBasics): OpenTransaction {
  const { transaction = 0 } = asked
  const open = transactionsOf(call).open.get(transaction)
  if (open?.vault !== vault)
    throw parameterFault('this transaction has ended without storing anything, or was committed')
  try {
    apply(open.draft, asked, call, open.changed)
    return open
  } catch (error) {
    transactionsOf(call).open.delete(transaction)
    open.end.reject(error)
    throw error
  }
}

function apply(
  draft: VaultTransaction,
  { changes = [], isExact }: Staged,
  { values }: CallBasics,
  changed?: Map<string, Change>,
): void {
  for (const [at, { kind, key, value }] of changes.entries()) {
    const packed = kind === 'set' ? values.packed('changes', at, 'value') : undefined
    const encoded = packed && (isExact ? fromExact(value) : fromForeign(packed))
    draft[kind](key, (encoded ?? value) as never)
    if (kind !== 'append') changed?.set(key, { kind, key, value: encoded?.bytes ?? emptyBytes })
  }
}
