// Numbers the publications of a session. A session delivers those of one priority in order and loses
// none, so each has the number after the one before, until the publisher sends another position.

import type { Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import type { ReadPosition } from './position-codec.ts'
import type { PublicationHead } from './publication-codec.ts'
import type { Progress } from './publisher-record.ts'

/** Counts the publications of one priority in a session, from the last position on. */
export interface Cursor {
  readonly from: AgentId
  readonly epoch: string
  readonly serial: number
  readonly topic: string
  readonly type: string
  count: number
  number: number
  excluded: number
  progress: Progress | undefined
}

export class Cursors {
  readonly #byLink = new WeakMap<Link, Partial<Record<Priority, Cursor>> | 'stopped'>()

  set(link: Link, priority: Priority, position: ReadPosition, head: PublicationHead): void {
    let cursors = this.#byLink.get(link)
    if (cursors === 'stopped') return
    if (cursors === undefined) {
      cursors = {}
      this.#byLink.set(link, cursors)
    }
    const { epoch, serial, count, number, excluded } = position
    const { topic, type } = head
    const from = link.session.peer.agent
    cursors[priority] = {
      from,
      epoch,
      serial,
      topic,
      type,
      count,
      number,
      excluded,
      progress: undefined,
    }
  }

  /** Undefined if a publication with this head has no number. */
  of(link: Link, priority: Priority, { topic, type }: PublicationHead): Cursor | undefined {
    const cursors = this.#byLink.get(link)
    const cursor = cursors === 'stopped' ? undefined : cursors?.[priority]
    return cursor?.topic === topic && cursor.type === type ? cursor : undefined
  }

  stop(link: Link): void {
    this.#byLink.set(link, 'stopped')
  }
}

export function step(cursor: Cursor): void {
  cursor.count += 1
  cursor.number += 1
}
