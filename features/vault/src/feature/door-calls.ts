// The methods that read and change the entries of a vault.

import {
  type CallBasics,
  lockOption,
  type MethodCalls,
  NodeError,
  parameterFault,
  quoted,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { bytesWithFloats, fromForeign, sourceOf, toForeign } from '../batches/foreign-values.ts'
import { encodeStored, UnreadableValue } from '../batches/value-codec.ts'
import { isThere, readableValue } from '../entry-value.ts'
import { unreadable } from '../errors.ts'
import type { VaultWriteOptions } from '../options.ts'
import type { Vault } from '../vault.ts'
import type { Vaults } from './agent-vaults.ts'
import { beginTransaction, commit, readInTransaction, within } from './door-transactions.ts'
import { encodeExact, exactEntry, fromExact } from './exact-values.ts'
import type { DoorEntry, DoorEvent, Locked, Placed, VaultMethods } from './protocol.ts'

type Call = CallBasics & {
  readonly running: Vaults
  readonly host: { readonly fabric: { readonly id: AgentId; readonly name: string } }
}

type Reading = 'get' | 'updates' | 'history' | 'conflicts' | 'changes' | 'ask'
type Writing = 'set' | 'delete' | 'add' | 'append' | 'transaction' | 'commit'

export const doorCalls: MethodCalls<Pick<VaultMethods, `vault-${Reading | Writing}`>, Call> = {
  'vault-get': async (asked, call) => {
    const vault = await call.running.get(asked.vault)
    if (asked.isExact)
      return { value: exactEntry(within(asked, call, () => vault.entry(asked.key))) }
    if (asked.transaction !== undefined) {
      const { value, bytes } = readInTransaction(vault, asked, call)
      return entryOf(value, bytes, call)
    }
    if (asked.changes !== undefined) throw parameterFault('"changes" need a "transaction"')
    const entry = within(asked, call, () => vault.entry(asked.key))
    return entryOf(readableValue(asked.key, entry), bytesWithFloats(entry), call)
  },
  'vault-updates': async (asked, call) => {
    const vault = await call.running.get(asked.vault)
    return { updates: within(asked, call, () => vault.updates(asked.key)) }
  },
  'vault-set': (asked, call) => {
    const value = asked.isExact
      ? fromExact(asked.value)
      : fromForeign(call.values.packed('value') as Uint8Array)
    return write(asked, call, (vault, options) => vault.set(asked.key, value, options))
  },
  'vault-delete': async (asked, call) => {
    const { isReadable, replica } = await call.running.get(asked.vault)
    const wasThere = asked.isExact && isReadable && isThere(replica.entries.changesOf(asked.key))
    await write(asked, call, (vault, options) => vault.delete(asked.key, options))
    return wasThere ? { wasThere } : {}
  },
  'vault-add': async (asked, call) => {
    const vault = await call.running.get(asked.vault)
    await write(asked, call, (_, options) => vault.add(asked.key, asked.amount, options))
    return asked.hasSum ? { sum: encodeStored(vault.get(asked.key)) } : {}
  },
  'vault-append': (asked, call) =>
    write(asked, call, (vault, options) => vault.append(asked.key, asked.update, options)),
  'vault-transaction': async (asked, call) =>
    await beginTransaction(await call.running.get(asked.vault), asked, call),
  'vault-commit': async (asked, call) => {
    const batch = await commit(await call.running.get(asked.vault), asked, call)
    return asked.isExact ? { batch } : {}
  },
  'vault-history': async ({ vault, key, isExact }, call) =>
    eventsOf((await call.running.get(vault)).history(key), call, isExact),
  'vault-conflicts': async ({ vault, prefix, isExact }, call) => {
    const conflicts = (await call.running.get(vault)).conflicts(prefix)
    return (async function* () {
      for (const one of conflicts) yield { ...eventOf(one, call, isExact), reason: one.reason }
    })()
  },
  'vault-changes': async ({ vault: name, prefix, after, isExact, isFromFirst }, call) => {
    const vault = await call.running.get(name)
    if (!vault.isReadable && !isExact) throw unreadable()
    const changes = vault.feed.changes({ prefix, after, signal: call.signal }, isFromFirst)
    return (async function* () {
      yield* eventsOf(changes, call, isExact)
      throw new NodeError('NODE_VAULT', `the vault ${quoted(name)} was closed`)
    })()
  },
  'vault-ask': async ({ agent, isExact, ...question }, call) => {
    const entry = await call.running.ask(call.peers.target(agent), question)
    return entry === undefined ? {} : eventOf(entry, call, isExact)
  },
}

async function write(
  asked: Placed & Locked,
  call: Call,
  change: (vault: Vault, options: VaultWriteOptions) => Promise<void>,
) {
  const vault = await call.running.get(asked.vault)
  await within(asked, call, () => change(vault, lockOption(asked.lock, call)))
  return {}
}

async function* eventsOf(
  changes: Iterable<DoorEvent> | AsyncIterable<DoorEvent>,
  call: Call,
  isExact = false,
) {
  for await (const change of changes) yield eventOf(change, call, isExact)
}

function eventOf(change: DoorEvent, call: Call, isExact = false): DoorEvent {
  const { key, kind, value, by, atMs, amount, cursor } = change
  if (isExact) return { key, kind, by, byName: nameOf(by, call), atMs, value: encodeExact(change) }
  return { key, kind, by, atMs, amount, cursor, ...entryOf(value, sourceOf(change), call) }
}

function entryOf(value: unknown, bytes: Uint8Array | undefined, { values }: Call): DoorEntry {
  if (value instanceof UnreadableValue) return { isUnreadable: true }
  return { value: bytes === undefined ? value : values.unpacked(toForeign(bytes)) }
}

export function nameOf(id: AgentId, { host, peers }: Omit<Call, 'running'>): string {
  return id === host.fabric.id ? host.fabric.name : peers.nameOf(id)
}
