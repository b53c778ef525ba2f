// Finds the agent that a name, an id or an address stands for, and a session with it.

import { type AgentId, readAgentId } from '@myelin/identity'
import type { Connections } from './connections.ts'
import type { LinkOptions } from './dialer.ts'
import { FabricError } from './errors.ts'
import type { Link } from './links.ts'
import type { PeerRoom } from './peer-room.ts'

type Finder = (target: string) => AgentId | undefined

/** How a call waits for the agent that has a name. */
export interface NameWait {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
  /** The call reaches a peer that is away, so the only agent with the name need not answer. */
  readonly isDurable?: boolean
  /** With a path of its own, the call must not cause a direct connection. */
  readonly path?: string | undefined
}

/** Knows more about names than the address book: who is trusted, who lives, and who may yet be found. */
export interface NameResolver {
  /** Undefined if no agent has the name. Throws if several have. */
  resolve(name: string): AgentId | undefined
  /** The agents that the name may stand for. */
  candidates(name: string): AgentId[]
  /** Every agent that has the name or has had it, or only those that were given it. */
  claimants(name: string): AgentId[]
  /** Resolves to the ms that it took until the name was pending no more. Callers of one name go on in their order. */
  whenResolved(name: string, wait: NameWait): Promise<number>
  /** Whether `resolve` may know better after a search. */
  isPending(name: string, wait: NameWait): boolean
}

export class Targets {
  /** They are asked first, `findOtherwise` last, and `learnName` before a name is looked up. */
  readonly finders: Finder[] = []
  learnName: ((name: string) => void) | undefined
  findOtherwise: Finder | undefined
  names: NameResolver | undefined
  readonly #id: AgentId
  readonly #connections: Pick<Connections, 'book' | 'through'>
  readonly #closing: AbortSignal

  constructor(id: AgentId, connections: Connections, closing: AbortSignal) {
    this.#id = id
    this.#connections = connections
    this.#closing = closing
  }

  /** Sets which peers make room when the address book is full. */
  spare(room: PeerRoom): void {
    this.#connections.book.spare(room)
  }

  resolve(to: string): AgentId {
    const { book } = this.#connections
    for (const find of this.finders) {
      const found = find(to)
      if (found !== undefined) return found
    }
    if (!this.#isName(to)) return book.resolve(to)
    this.learnName?.(to)
    return this.names?.resolve(to) ?? book.resolve(to, this.findOtherwise)
  }

  /** Undefined if there is nothing to wait for, so that most calls lose no turn. */
  whenResolved(to: string, wait: NameWait): Promise<number> | undefined {
    return this.isPending(to, wait) ? this.names?.whenResolved(to, wait) : undefined
  }

  isPending(to: string, wait: NameWait): boolean {
    const isOpen = this.#isName(to) && this.finders.every((find) => find(to) === undefined)
    return isOpen && this.names?.isPending(to, wait) === true
  }

  /** Until disposed, an agent without a known address is looked for before it is dialled. */
  locateWith(locate: (agent: AgentId) => Promise<void>): Disposable {
    const { book } = this.#connections
    book.locate = locate
    return {
      [Symbol.dispose]: () => {
        book.locate = undefined
      },
    }
  }

  /** The agents in the address book that have a name which `matches`. */
  named(matches: (name: string | undefined) => boolean): AgentId[] {
    return this.#connections.book.named(matches)
  }

  /** An id, even an invalid one, is never taken for a name. */
  #isName(to: string): boolean {
    const isKnown = this.#connections.book.get(to as AgentId) !== undefined
    return !isKnown && !to.startsWith('/') && readAgentId(to) === undefined
  }

  /** Returns the agent id that a target stands for, which must not be this agent. */
  other(to: string): AgentId {
    this.#closing.throwIfAborted()
    const agent = this.resolve(to)
    if (agent !== this.#id) return agent
    const message = 'an agent cannot connect to itself; name another agent'
    throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
  }

  async through<Value>(
    to: string,
    { signal, early }: LinkOptions,
    use: (link: Link) => Value | Promise<Value>,
  ): Promise<Value> {
    return await this.#connections.through(this.other(to), { signal, early }, use)
  }
}
