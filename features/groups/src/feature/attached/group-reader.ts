// The readers of a group in an attached program. They go on after a restart of the agent.

import { type MessageReader, mapReader, type QueueReaderOptions } from '@myelin/mail/reading'
import { GroupError } from '../../errors.ts'
import type { TakenGroupMessage } from '../../messages/inbox.ts'
import { readFlag } from '../names.ts'
import type { GroupClient } from './group-client.ts'
import type { GroupMirror } from './group-mirror.ts'

type Delivery = TakenGroupMessage & { epoch?: number }

export class GroupReaders {
  readonly #client: GroupClient
  readonly #mirror: GroupMirror
  readonly #open = new Set<Disposable>()

  constructor(client: GroupClient, mirror: GroupMirror) {
    this.#client = client
    this.#mirror = mirror
    mirror.closeSignal.addEventListener('abort', () => this.interrupt())
  }

  open(options: QueueReaderOptions & { readonly isSole?: true }): MessageReader<TakenGroupMessage> {
    const { door } = this.#client
    const reading = { flag: readFlag, subject: this.#mirror.id, options, isTyped: false }
    const { reader } = door.read<Delivery>(reading)
    const close = () => {
      this.#open.delete(reader)
      reader[Symbol.dispose]()
    }
    this.#open.add(reader)
    if (this.#mirror.closeSignal.aborted) close()
    const mapped = mapReader(reader, (delivery) => this.#refreshed(delivery), asGroupError)
    return { ...mapped, [Symbol.dispose]: close }
  }

  interrupt(): void {
    for (const reader of this.#open) reader[Symbol.dispose]()
    this.#open.clear()
  }

  /** The properties of the group are as new as its last message. */
  async #refreshed({ epoch, ...taken }: Delivery): Promise<TakenGroupMessage> {
    if (epoch !== this.#mirror.state.epoch) await this.#mirror.refresh().catch(() => {})
    return taken
  }
}

/** As in an own agent, a reader ends with a group that is forgotten. */
function asGroupError(error: unknown): undefined {
  const { code = '', message, kind } = Object(error)
  if (code === 'GROUP_UNKNOWN') return undefined
  throw String(code).startsWith('GROUP_') ? new GroupError(code, message, { kind }) : error
}
