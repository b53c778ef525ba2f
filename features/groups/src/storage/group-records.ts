// Stores the epochs of a group. The tree is large and public, and is written once for each epoch.
// The secrets of the senders are written in blocks, so that a message only changes one small
// record, and the used key is deleted from the store.
//
// The library's states are immutable values, so an object that is the same has not changed.

import { hexDecode, hexEncode, type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import {
  type ClientState,
  decodeGroupStateWithoutTree,
  encodeGroupStateWithoutTree,
} from 'ts-mls/clientState.js'
import { encode } from 'ts-mls/codec/tlsEncoder.js'
import { decodeRatchetTree, encodeRatchetTree } from 'ts-mls/ratchetTree.js'
import {
  decodeSecretTree,
  type SecretTree,
  type SecretTreeNode,
  secretTreeEncoder,
} from 'ts-mls/secretTree.js'
import { charterOf } from '../epochs/charter.ts'
import { clientConfig } from '../epochs/client-config.ts'
import type { CommitFacts } from '../epochs/commit-rules.ts'
import type { Epoch } from '../epochs/epoch.ts'
import { GroupError } from '../errors.ts'
import type { GroupStore } from '../ports.ts'

const leavesPerBlock = 16

/** Damaged records are kept under their key with this before it. */
export const asidePrefix = 'aside/'

export type Changes = Map<string, Uint8Array | undefined>

interface EpochRecord {
  readonly id: string
  readonly sinceMs: number
  readonly origin?: { readonly rank: string; readonly hash: string; readonly facts: CommitFacts }
}

export class GroupRecords {
  readonly #prefix: string
  /** What the store contains for each epoch. */
  readonly #written = new Map<string, ClientState>()

  readonly #logger: Logger
  /** Moves damaged records aside with the next write. */
  readonly #damaged: Changes = new Map()

  constructor(group: string, logger: Logger) {
    this.#prefix = `${group}/`
    this.#logger = logger
  }

  /** Reads a record without which the group can go on. If `decode` fails, it is set aside. */
  decoded<Value>(
    loaded: ReadonlyMap<string, Uint8Array>,
    name: string,
    decode: (bytes: Uint8Array) => Value | undefined,
  ): Value | undefined {
    const bytes = loaded.get(name)
    if (bytes === undefined) return undefined
    try {
      const value = decode(bytes)
      if (value !== undefined) return value
    } catch {
      // The error may quote the record, so it is not logged.
    }
    const record = `${this.#prefix}${name}`
    this.#logger.log('warn', 'group-record-set-aside', { record })
    this.#damaged.set(`${asidePrefix}${record}`, bytes)
    // The record of the ballots holds sound ones, too, and is replaced at their next change.
    if (name !== 'ballots') this.#damaged.set(record, undefined)
    return undefined
  }

  /** Adds what has changed in the epochs since the last call. */
  epochs(epochs: readonly Epoch[], changes: Changes): void {
    for (const [key, value] of this.#damaged) if (!changes.has(key)) changes.set(key, value)
    this.#damaged.clear()
    const kept = new Set(epochs.map(({ id }) => id))
    let isListed = true
    for (const [id, state] of this.#written) {
      if (kept.has(id)) continue
      isListed = false
      for (const key of keysOf(state)) changes.set(this.#key(id, key), undefined)
      this.#written.delete(id)
    }
    for (const { id, state } of epochs) {
      const before = this.#written.get(id)
      if (before === state) continue
      if (before === undefined) {
        isListed = false
        changes.set(this.#key(id, 'tree'), encodeRatchetTree(state.ratchetTree))
        const bare = { ...state, secretTree: [] }
        changes.set(this.#key(id, 'state'), encodeGroupStateWithoutTree(bare))
      }
      for (const [block, nodes] of blocksOf(state.secretTree).entries()) {
        const first = 2 * leavesPerBlock * block
        const isSame = nodes.every((node, i) => before?.secretTree[first + 2 * i] === node)
        if (!isSame) changes.set(this.#key(id, `keys-${block}`), encode(secretTreeEncoder)(nodes))
      }
      this.#written.set(id, state)
    }
    if (!isListed) this.document('epochs', epochs.map(describeEpoch), changes)
  }

  document(name: string, value: unknown, changes: Changes): void {
    changes.set(`${this.#prefix}${name}`, utf8Encode(JSON.stringify(value)))
  }

  bytes(name: string, value: Uint8Array | undefined, changes: Changes): void {
    changes.set(`${this.#prefix}${name}`, value)
  }

  /** Deletes everything of the group. */
  async remove(store: GroupStore): Promise<void> {
    const records = await store.read(this.#prefix)
    const aside = await store.read(`${asidePrefix}${this.#prefix}`)
    await store.write(new Map([...records, ...aside].map(([key]) => [key, undefined])))
  }

  /** Returns all records of the group, by name. */
  async read(store: GroupStore): Promise<Map<string, Uint8Array>> {
    const found = await store.read(this.#prefix)
    return new Map(found.map(([key, value]) => [key.slice(this.#prefix.length), value]))
  }

  /** Moves all records of a group that cannot be opened out of the way of a new membership. */
  async setAside(store: GroupStore, records: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const changes: Changes = new Map()
    for (const [name, bytes] of records)
      changes
        .set(`${asidePrefix}${this.#prefix}${name}`, bytes)
        .set(`${this.#prefix}${name}`, undefined)
    await store.write(changes)
  }

  /** Throws if a record of an epoch is missing or damaged. */
  loadEpochs(records: ReadonlyMap<string, Uint8Array>): Epoch[] {
    const list = documentOf<EpochRecord[]>(records, 'epochs') ?? []
    return list.map((record): Epoch => {
      const state = stateOf(records, record.id)
      charterOf(state)
      this.#written.set(record.id, state)
      const { rank, hash, facts } = record.origin ?? {}
      return {
        id: record.id,
        state,
        sinceMs: record.sinceMs,
        origin:
          facts && rank !== undefined && hash !== undefined
            ? { rank: bytesOf(rank), hash: bytesOf(hash), facts }
            : undefined,
      }
    })
  }

  #key(epoch: string, name: string): string {
    return `${this.#prefix}epoch/${epoch}/${name}`
  }
}

export function documentOf<Value>(
  records: ReadonlyMap<string, Uint8Array>,
  name: string,
): Value | undefined {
  const bytes = records.get(name)
  return bytes === undefined ? undefined : (JSON.parse(utf8Decode(bytes) ?? 'null') as Value)
}

function describeEpoch({ id, sinceMs, origin }: Epoch): EpochRecord {
  if (origin === undefined) return { id, sinceMs }
  const { rank, hash, facts } = origin
  return { id, sinceMs, origin: { rank: hexEncode(rank), hash: hexEncode(hash), facts } }
}

function stateOf(records: ReadonlyMap<string, Uint8Array>, id: string): ClientState {
  const read = (name: string) => {
    const bytes = records.get(`epoch/${id}/${name}`)
    if (bytes !== undefined) return bytes
    throw new GroupError(
      'GROUP_STATE',
      `the record ${name} of a group's epoch is missing in the store; restore the home from a backup, or leave the group and join again`,
    )
  }
  const tree = decodeRatchetTree(read('tree'), 0)?.[0]
  const state = tree && decodeGroupStateWithoutTree(tree)(read('state'), 0)?.[0]
  if (state === undefined)
    throw new GroupError(
      'GROUP_STATE',
      'an epoch in the store is damaged; restore the home from a backup, or leave the group and join again',
    )
  const width = state.ratchetTree.length
  const secretTree: SecretTree = Array.from({ length: width }, () => blank)
  for (let first = 0, block = 0; first < width; first += 2 * leavesPerBlock, block += 1) {
    const nodes = decodeSecretTree(read(`keys-${block}`), 0)?.[0] ?? []
    for (const [i, node] of nodes.entries()) secretTree[first + 2 * i] = node
  }
  return { ...state, secretTree, clientConfig }
}

/** The inner nodes of the secret tree are used up when an epoch begins. */
const blank: SecretTreeNode = {
  handshake: { secret: new Uint8Array(0), generation: 0, unusedGenerations: {} },
  application: { secret: new Uint8Array(0), generation: 0, unusedGenerations: {} },
}

function blocksOf(tree: SecretTree): SecretTree[] {
  const leaves = tree.filter((_, i) => i % 2 === 0)
  const count = Math.ceil(leaves.length / leavesPerBlock)
  return Array.from({ length: count }, (_, i) =>
    leaves.slice(i * leavesPerBlock, (i + 1) * leavesPerBlock),
  )
}

function keysOf({ secretTree }: ClientState): string[] {
  return ['tree', 'state', ...blocksOf(secretTree).map((_, block) => `keys-${block}`)]
}

function bytesOf(text: string): Uint8Array {
  return hexDecode(text) as Uint8Array
}
