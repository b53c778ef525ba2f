// This agent's changes and messages in epochs that another commit may still undo. If that happens,
// both are repeated, even after the process was killed in between: records in the store that belong
// to no known epoch still have to be repeated. A message is only repeated for the agents that could
// read it the first time.

import { concatBytes, hexDecode, hexEncode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { type Change, decodeChange, encodeChange } from '../epochs/change.ts'
import type { Epoch } from '../epochs/epoch.ts'
import { agentsOf } from '../member.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'

export interface SentLetter {
  readonly epoch: string
  readonly plaintext: Uint8Array
  /** The members of the epoch in which it was first sent, once that was undone or one was removed. */
  readonly readers?: ReadonlySet<AgentId> | undefined
}

export class OwnWork {
  readonly #records: GroupRecords
  /** By the epoch that they began, in the order in which they were made. */
  readonly #changes = new Map<string, Change>()
  /** By the id of the message. */
  readonly #letters = new Map<string, SentLetter>()
  /** Epochs whose change has to be made again. */
  #undone: string[] = []
  /** Epochs whose change was made again, so that the record can be deleted. */
  #redone: string[] = []
  readonly #unsent = new Set<string>()
  #count = 0

  constructor(
    records: GroupRecords,
    loaded: ReadonlyMap<string, Uint8Array>,
    epochs: readonly Epoch[],
  ) {
    this.#records = records
    const known = new Set(epochs.map(({ id }) => id))
    const found = []
    for (const [name, bytes] of loaded) {
      const stored = name.startsWith('change/') && records.decoded(loaded, name, decodeChange)
      if (stored) found.push({ ...stored, epoch: name.slice(7) })
      if (!name.startsWith('sent/')) continue
      const [id, epoch] = [name.slice(5), hexEncode(bytes.subarray(0, 16))]
      const readers = records.decoded(loaded, `readers/${id}`, decodeReaders)
      this.#letters.set(id, { epoch, plaintext: bytes.subarray(16), readers })
      if (known.has(epoch)) continue
      // If it is not known for whom it was written, it is sent to no one.
      this.#letters.set(id, { epoch, plaintext: bytes.subarray(16), readers: readers ?? new Set() })
      this.#unsent.add(id)
    }
    for (const { epoch, change, order } of found.sort((a, b) => a.order - b.order)) {
      this.#changes.set(epoch, change)
      this.#count = order + 1
      if (!known.has(epoch)) this.#undone.push(epoch)
    }
  }

  changed(epoch: string, change: Change, changes: Changes): void {
    this.#changes.set(epoch, change)
    this.#records.bytes(`change/${epoch}`, encodeChange(change, this.#count), changes)
    this.#count += 1
  }

  /** Adds changes that have to be made after those that were undone. */
  owe(repairs: readonly Change[], changes: Changes): void {
    for (const change of repairs) {
      const name = `owed-${this.#count}`
      this.changed(name, change, changes)
      this.#undone.push(name)
    }
  }

  sent(id: string, letter: SentLetter, changes: Changes): void {
    this.#letters.set(id, letter)
    const record = concatBytes(hexDecode(letter.epoch) as Uint8Array, letter.plaintext)
    this.#records.bytes(`sent/${id}`, record, changes)
    if (letter.readers !== undefined) this.#address(id, letter.readers, changes)
  }

  /** Call this when epochs were dropped. The changes in those for which `isValid` holds stay made. */
  undo(epochs: readonly Epoch[], changes: Changes, isValid?: (epoch: string) => boolean): void {
    for (const { id: epoch, state } of epochs) {
      if (this.#changes.has(epoch)) (isValid?.(epoch) ? this.#redone : this.#undone).push(epoch)
      let readers: Set<AgentId> | undefined
      for (const [id, letter] of this.#letters) {
        if (letter.epoch !== epoch) continue
        this.#unsent.add(id)
        if (letter.readers !== undefined) continue
        readers ??= agentsOf(state.ratchetTree)
        this.#address(id, readers, changes)
      }
    }
  }

  /** Takes a removed agent out of the readers of all messages. `epochs` are the valid ones. */
  exclude(agent: AgentId, epochs: readonly Epoch[], changes: Changes): void {
    for (const [id, letter] of this.#letters) {
      const tree = epochs.find((epoch) => epoch.id === letter.epoch)?.state.ratchetTree
      const readers = new Set(letter.readers ?? agentsOf(tree ?? []))
      if (readers.delete(agent)) this.#address(id, readers, changes)
    }
  }

  /** Call this when epochs cannot be undone any more. */
  settle(epochs: readonly Epoch[], changes: Changes): void {
    const settled = new Set(epochs.map(({ id }) => id))
    for (const id of [...settled, ...this.#redone.splice(0)]) {
      if (!this.#changes.delete(id)) continue
      this.#records.bytes(`change/${id}`, undefined, changes)
    }
    for (const [id, { epoch }] of this.#letters) if (settled.has(epoch)) this.drop(id, changes)
  }

  /** Call this when a membership has ended and another begins. */
  clear(changes: Changes): void {
    this.#undone = []
    this.#redone = [...this.#changes.keys()]
    for (const id of this.#letters.keys()) this.drop(id, changes)
  }

  /** Returns the next change to repeat. Its record is deleted with the next write. */
  nextChange(): Change | undefined {
    const epoch = this.#undone.shift()
    if (epoch === undefined) return undefined
    this.#redone.push(epoch)
    return this.#changes.get(epoch) ?? this.nextChange()
  }

  /** Returns the next message to encrypt again. */
  nextLetter(): readonly [id: string, letter: SentLetter] | undefined {
    const [id] = this.#unsent
    if (id === undefined) return undefined
    this.#unsent.delete(id)
    return [id, this.#letters.get(id) as SentLetter]
  }

  /** Call this when a message need not be repeated any more. */
  drop(id: string, changes: Changes): void {
    if (this.#letters.get(id)?.readers) this.#records.bytes(`readers/${id}`, undefined, changes)
    this.#records.bytes(`sent/${id}`, undefined, changes)
    this.#letters.delete(id)
    this.#unsent.delete(id)
  }

  #address(id: string, readers: ReadonlySet<AgentId>, changes: Changes): void {
    this.#letters.set(id, { ...(this.#letters.get(id) as SentLetter), readers })
    this.#records.bytes(`readers/${id}`, concatBytes(...[...readers].map(publicKeyOf)), changes)
  }
}

function decodeReaders(bytes: Uint8Array): Set<AgentId> {
  const count = Math.ceil(bytes.length / 32)
  return new Set(
    Array.from({ length: count }, (_, i) => agentIdOf(bytes.slice(32 * i, 32 * i + 32))),
  )
}
