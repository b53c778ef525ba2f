// Frames that have to be sent. Each is stored together with the change that it reports, until the
// transport has taken it over. So they are sent even if the process is killed in between. Receivers
// recognise repeated frames.

import {
  ByteReader,
  ByteWriter,
  type Clock,
  choreClock,
  describeError,
  isMailboxAway,
  type Logger,
  type Timer,
} from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { frameBytesMax, membersMax } from '../limits.ts'
import type { GroupPost } from '../ports.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'

const againMs = 1000

interface Letterbox {
  readonly key: string
  readonly to: readonly AgentId[]
  readonly frame: Uint8Array
}

export class Postbag {
  readonly #records: GroupRecords
  readonly #post: GroupPost
  readonly #logger: Logger
  readonly #clock: Clock
  #number = 0
  #waiting: Letterbox[] = []
  /** Frames for which the mailbox had no disk. They leave before all others. */
  #held: Letterbox[] = []
  #timer: Timer | undefined
  /** Frames that were taken over. Their records are deleted with the next change. */
  #done: string[] = []

  constructor(
    parts: { readonly post: GroupPost; readonly logger: Logger; readonly clock: Clock },
    records: GroupRecords,
    loaded: ReadonlyMap<string, Uint8Array>,
  ) {
    this.#records = records
    this.#post = parts.post
    this.#logger = parts.logger
    this.#clock = parts.clock
    for (const key of [...loaded.keys()].filter((name) => name.startsWith('outgoing/')).sort()) {
      this.#number = Math.max(this.#number, Number.parseInt(key.slice(9), 10) + 1 || 0)
      const box = records.decoded(loaded, key, (bytes) => {
        const reader = new ByteReader(bytes)
        const count = reader.u32()
        if (count > membersMax) return undefined
        const to = Array.from({ length: count }, () => agentIdOf(reader.take(32).slice()))
        const frame = reader.bytes32(frameBytesMax)
        return reader.isComplete ? { key, to, frame } : undefined
      })
      if (box !== undefined) this.#waiting.push(box)
    }
  }

  /** Adds a frame, which has to be written with `changes` before `send`. */
  put(to: readonly AgentId[], frame: Uint8Array, changes: Changes): void {
    if (to.length === 0) return
    const key = `outgoing/${String(this.#number).padStart(12, '0')}`
    this.#number += 1
    const writer = new ByteWriter(frame.length + 32 * to.length + 8).u32(to.length)
    for (const agent of to) writer.put(publicKeyOf(agent))
    this.#records.bytes(key, writer.bytes32(frame).finish(), changes)
    this.#waiting.push({ key, to, frame })
  }

  /** Deletes the records of frames that were sent. */
  sweep(changes: Changes): void {
    for (const key of this.#done.splice(0)) this.#records.bytes(key, undefined, changes)
  }

  /** Sends the frames in order. Resolves when each was taken over, or is held for another try. */
  async send(): Promise<void> {
    const leaving = [...this.#held.splice(0), ...this.#waiting.splice(0)]
    await Promise.all(leaving.map((box) => this.#carry(box)))
  }

  async #carry({ key, to, frame }: Letterbox): Promise<void> {
    const again: AgentId[] = []
    const posted = to.map((agent) =>
      this.#post(agent, frame).catch((error) => {
        if (isMailboxAway(error)) return void again.push(agent)
        const reason = describeError(error)
        this.#logger.log('warn', 'group-frame-lost', { agent, reason })
      }),
    )
    await Promise.all(posted)
    if (again.length === 0) this.#done.push(key)
    else this.#hold({ key, to: again, frame })
  }

  #hold(box: Letterbox): void {
    this.#held.push(box)
    this.#timer ??= choreClock(this.#clock).setTimer(againMs, () => {
      this.#timer = undefined
      for (const held of this.#held.splice(0)) void this.#carry(held)
    })
  }
}
