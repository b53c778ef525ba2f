// Frames of epochs that are not known yet, because their commit comes from another sender and is
// still on its way, and commits that are held. Their number and bytes are limited. The sender that
// takes the most room loses its oldest frame first, so that it cannot push out those of others.

import { concatBytes } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { waitingBytesMax, waitingFramesMax } from '../limits.ts'
import { decodeFrame, encodeFrame, type GroupFrame } from '../messages/frame.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'

export interface WaitingFrame {
  /** The name of its record in the store. */
  readonly key: string
  readonly from: AgentId
  readonly frame: GroupFrame
  /** For a commit that is held: the epochs of its branch. It is due when one gets another commit. */
  heldFor?: ReadonlySet<string> | undefined
}

export class WaitingFrames {
  readonly #records: GroupRecords
  #frames: WaitingFrame[] = []
  #count = 0

  /** Begins with the frames that were waiting when the agent was last stopped. */
  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>) {
    this.#records = records
    for (const key of [...loaded.keys()].filter((name) => name.startsWith('waiting/')).sort()) {
      this.#count = Math.max(this.#count, Number.parseInt(key.slice(8), 10) + 1 || 0)
      const found = records.decoded(loaded, key, (bytes) => {
        const frame = decodeFrame(bytes.subarray(32))
        return frame.ok
          ? { key, from: agentIdOf(bytes.slice(0, 32)), frame: frame.value }
          : undefined
      })
      if (found !== undefined) this.#frames.push(found)
    }
  }

  /** The oldest comes first. */
  get all(): readonly WaitingFrame[] {
    return this.#frames
  }

  /** The senders, beginning with that of the oldest frame. */
  get senders(): AgentId[] {
    return [...new Set(this.#frames.map(({ from }) => from))]
  }

  add(waiting: Omit<WaitingFrame, 'key'>, changes: Changes): void {
    const { from, frame } = waiting
    const key = `waiting/${String(this.#count).padStart(12, '0')}`
    this.#count += 1
    this.#records.bytes(key, concatBytes(publicKeyOf(from), encodeFrame(frame)), changes)
    if (frame.kind === 'commit' && waiting.heldFor === undefined)
      for (const other of this.#frames)
        if (other.heldFor?.has(frame.epoch)) other.heldFor = undefined
    this.#frames.push({ ...waiting, key })
    this.#trim(() => 1, waitingFramesMax, changes)
    this.#trim(({ body }) => body.length, waitingBytesMax, changes)
  }

  /** Gives frames up. */
  drop(isGone: (waiting: WaitingFrame) => boolean, changes: Changes): void {
    this.#remove(isGone, changes)
  }

  /** Removes and returns the frames that are due in the epoch, in the order in which they have arrived. */
  #take(epoch: string, changes: Changes): WaitingFrame[] {
    return this.#remove(
      ({ frame, heldFor }) => frame.epoch === epoch && heldFor === undefined,
      changes,
    )
  }

  /** Takes out the frames whose epochs have begun, also those that begin while the caller handles them. */
  *due(epochs: Pick<Epochs, 'all'>, changes: Changes): Generator<WaitingFrame> {
    for (let isDone = false; !isDone; ) {
      isDone = true
      for (const { id } of epochs.all)
        for (const waiting of this.#take(id, changes)) {
          isDone = false
          yield waiting
        }
    }
  }

  commitsOn(epoch: string): Uint8Array[] {
    return this.#frames.flatMap(({ frame }) =>
      frame.kind === 'commit' && frame.epoch === epoch ? [frame.body] : [],
    )
  }

  #remove(isGone: (waiting: WaitingFrame) => boolean, changes: Changes): WaitingFrame[] {
    const gone = this.#frames.filter(isGone)
    if (gone.length > 0) this.#frames = this.#frames.filter((waiting) => !isGone(waiting))
    for (const { key } of gone) this.#records.bytes(key, undefined, changes)
    return gone
  }

  #trim(sizeOf: (frame: GroupFrame) => number, max: number, changes: Changes): void {
    while (this.#frames.reduce((sum, { frame }) => sum + sizeOf(frame), 0) > max) {
      const shares = new Map<AgentId, number>()
      for (const { from, frame } of this.#frames)
        shares.set(from, (shares.get(from) ?? 0) + sizeOf(frame))
      const sender = [...shares].sort((a, b) => b[1] - a[1])[0]?.[0]
      const oldest = this.#frames.find(({ from }) => from === sender)
      this.drop((waiting) => waiting === oldest, changes)
    }
  }
}
