// Holds back the messages of a leader that only tell a follower what is committed. If a proposal
// follows soon, its entries tell the same, which saves the message and its answer. Raft allows any
// message to be late or lost, so this delays nothing but the copy of a follower that has not asked.

import type { Clock, Timer } from '@myelin/base'
import { commitNoticeMs } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import type { Message } from '../raft/messages.ts'
import type { ReplicaTransport } from './ports.ts'

export class CommitNotices implements ReplicaTransport {
  readonly #transport: ReplicaTransport
  readonly #clock: Clock
  readonly #held = new Map<NodeId, Message>()
  /** Followers whose callers may be waiting for a commit. */
  readonly #askers = new Set<NodeId>()
  #timer: Timer | undefined

  constructor(transport: ReplicaTransport, clock: Clock) {
    this.#transport = transport
    this.#clock = clock
  }

  send(message: Message, snapshot: Uint8Array | undefined): void {
    const { to } = message
    if (message.kind !== 'append') this.#release(to)
    else if (message.entries.length > 0 || this.#askers.has(to)) this.#forget(to)
    else {
      this.#held.set(to, message)
      this.#timer ??= this.#clock.setTimer(commitNoticeMs, () => this.flush())
      return
    }
    this.#transport.send(message, snapshot)
  }

  /** A follower has passed on a proposal or a read, so it is told at once until `forgetAskers`. */
  asked(by: NodeId): void {
    this.#askers.add(by)
    this.#release(by)
  }

  forgetAskers(): void {
    this.#askers.clear()
  }

  flush(): void {
    for (const to of this.#held.keys()) this.#release(to)
  }

  #release(to: NodeId): void {
    const message = this.#held.get(to)
    if (message === undefined) return
    this.#forget(to)
    this.#transport.send(message, undefined)
  }

  #forget(to: NodeId): void {
    if (!this.#held.delete(to) || this.#held.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
