// Which keepers got which mail, and until when they are not given it again. A mail is forgotten
// when a later batch shows that its recipient has confirmed it, or when that time has passed.

import { type Clock, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type Mail, type MailBatch, mailPriorities } from '../mailbox/ports.ts'
import { givenMailsMax } from './limits.ts'
import type { MailKeeper } from './parcel.ts'

interface Given {
  readonly sequence: number
  readonly untilMs: number
}

type Keeper = Pick<MailKeeper, 'name'>
type GivenMail = Pick<Mail, 'id' | 'priority' | 'sequence' | 'createdMs'>

export class GivenMails {
  readonly #clock: Clock
  readonly #keptMs: (mail: GivenMail) => number
  /** By recipient and priority, and then by keeper and id. In both, the latest comes last. */
  readonly #lanes = new Map<string, Map<string, Given>>()
  #size = 0

  constructor(clock: Clock, keptMs: (mail: GivenMail) => number) {
    this.#clock = clock
    this.#keptMs = keptMs
  }

  get size(): number {
    return this.#size
  }

  has(to: AgentId, keeper: Keeper, mail: GivenMail): boolean {
    const given = this.#lanes.get(`${to} ${mail.priority}`)?.get(keyOf(keeper, mail))
    return given?.sequence === mail.sequence && this.#clock.monotonicMs() < given.untilMs
  }

  add(to: AgentId, keeper: Keeper, mail: GivenMail): void {
    const nowMs = this.#clock.monotonicMs()
    const isOld = ({ untilMs }: Given) => untilMs <= nowMs || this.#size >= givenMailsMax
    for (const name of this.#lanes.keys()) if (!this.#dropWhile(name, isOld)) break
    const [name, key] = [`${to} ${mail.priority}`, keyOf(keeper, mail)]
    const lane = this.#lanes.get(name) ?? new Map<string, Given>()
    if (!lane.delete(key)) this.#size += 1
    lane.set(key, { sequence: mail.sequence, untilMs: nowMs + this.#keptMs(mail) })
    this.#lanes.delete(name)
    this.#lanes.set(name, lane)
  }

  forgetConfirmed({ to, floors }: Pick<MailBatch, 'to' | 'floors'>): void {
    for (const [index, floor] of floors.entries())
      this.#dropWhile(`${to} ${mailPriorities[index]}`, ({ sequence }) => sequence < floor)
  }

  clear(): void {
    this.#lanes.clear()
    this.#size = 0
  }

  /** Returns whether the whole lane is gone. */
  #dropWhile(name: string, isDone: (given: Given) => boolean): boolean {
    const lane = this.#lanes.get(name)
    for (const [key, given] of lane ?? []) {
      if (!isDone(given)) return false
      lane?.delete(key)
      this.#size -= 1
    }
    return this.#lanes.delete(name)
  }
}

function keyOf({ name }: Keeper, { id }: GivenMail): string {
  return `${name} ${hexEncode(id)}`
}
