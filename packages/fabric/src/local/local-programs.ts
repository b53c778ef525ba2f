// The programs of one agent. Each gets a `LocalProgram`, through which it reaches the others.

import { FabricError } from '@myelin/connections'
import type { Fabric } from '../fabric.ts'
import { loopbacksUnreadMax } from '../limits.ts'
import type { Deliverable } from '../messages/deliverable.ts'
import { LocalProgram, type LocalProgramOptions } from './local-program.ts'
import { LocalRoutes, type SharedHandlers } from './local-routes.ts'
import { Loopback } from './loopback.ts'

/** The note in the mail store which says that programs have shared this agent. */
const sharingKey = 'programs/shared'

export class LocalPrograms {
  readonly #fabric: Fabric
  readonly #routes: LocalRoutes
  /** The loopbacks of programs that have left, and whose messages are still held for a program that does not read. */
  readonly #unread = new Set<object>()
  #isShared = false

  constructor(fabric: Fabric, shared: SharedHandlers) {
    this.#fabric = fabric
    this.#routes = new LocalRoutes(fabric, shared)
  }

  /** Adds a program. Close it when it has gone. */
  add(options: LocalProgramOptions = {}): LocalProgram {
    const origin = options.isHost ? this.#routes.host : {}
    return new LocalProgram(
      {
        origin,
        fabric: this.#fabric,
        routes: this.#routes,
        isShared: () => this.#hasBeenShared(),
        openLoopback: (sender) => this.#openLoopback(sender),
      },
      options,
    )
  }

  /** From now on, also after a restart, mail to this agent waits for a program that is away. */
  noteSharing(): void {
    try {
      if (!this.#hasBeenShared()) this.#fabric.internals.parts.mail.store.note(sharingKey, '1')
    } catch {
      // A store that has failed reports that to the senders of mail, and must keep no program out.
    }
    this.#isShared = true
  }

  #hasBeenShared(): boolean {
    this.#isShared ||= this.#fabric.internals.parts.mail.store.notes(sharingKey).size > 0
    return this.#isShared
  }

  #openLoopback(origin: object): Pick<Loopback, 'messenger' | 'post' | 'close'> {
    let held = 0
    const count = (message: Deliverable): Deliverable => {
      const release = message.release.bind(message)
      held += 1
      message.release = () => {
        message.release = release
        held -= 1
        if (held === 0) this.#unread.delete(loopback)
        release()
      }
      return message
    }
    const loopback = new Loopback(this.#fabric, {
      requireRoom: () => this.#requireRoom(),
      message: (message) => this.#routes.deliver(origin, count(message)),
      stream: (stream) => this.#routes.deliverStream(origin, stream),
    })
    const close = () => {
      if (held > 0) this.#unread.add(loopback)
      return loopback.close()
    }
    return { messenger: loopback.messenger, post: (letter) => loopback.post(letter), close }
  }

  /** Each loopback has a window of its own, so a program could fill the memory by attaching again and again. */
  #requireRoom(): void {
    if (this.#unread.size < loopbacksUnreadMax) return
    const message = `the messages of ${loopbacksUnreadMax} programs that have left are still unread; restart the program that does not read`
    throw new FabricError('FABRIC_OVERLOADED', message, { kind: 'recoverable' })
  }
}
