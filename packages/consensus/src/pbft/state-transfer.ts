// Whom a member that lags behind asks for the state. A state can be large, so each further attempt gets twice the
// time of the one before.

import type { NodeId } from '../raft/membership.ts'
import { stateWaitTicksMax, transferDoublingsMax } from './limits.ts'
import type { Certificate, Digest } from './messages.ts'

export class StateTransfer {
  readonly #id: NodeId
  readonly #members: readonly NodeId[]
  readonly #asked = new Set<NodeId>()
  /** By sequence number. The others may have gone on when a state arrives. */
  readonly #digests = new Map<number, Digest>()
  #attempts = 0
  #nextAt = 0
  #postponed = 0

  constructor(id: NodeId, members: readonly NodeId[]) {
    this.#id = id
    this.#members = members
  }

  /** Returns one of those that have the state of a checkpoint, or nobody while another one is asked. */
  next(certificate: Certificate, tick: number, firstTicks: number): NodeId | undefined {
    if (tick < this.#nextAt) return undefined
    const { signatures, sequence, digest } = certificate
    const others = this.#members.filter((node) => node !== this.#id)
    const signers = others.filter((node) => signatures.some((signed) => signed.node === node))
    // Those who have signed how the last epoch ended may have left.
    const asked = signers.length > 0 ? signers : others
    const one = asked[this.#attempts % asked.length]
    if (one === undefined) return undefined
    this.#asked.add(one)
    this.#digests.set(sequence, digest)
    this.#nextAt = tick + firstTicks * 2 ** Math.min(this.#attempts, transferDoublingsMax)
    this.#attempts += 1
    return one
  }

  /** A tick does not count while data comes from a member that was asked. It may lie, so that is bounded. */
  postpone(transferring: readonly NodeId[]): void {
    if (this.#postponed >= stateWaitTicksMax || !transferring.some((one) => this.isAsked(one)))
      return
    this.#postponed += 1
    this.#nextAt += 1
  }

  /** What others send unasked is not even hashed. */
  isAsked(node: NodeId): boolean {
    return this.#asked.has(node)
  }

  /** Whether an honest member had this state. */
  isRight(sequence: number, digest: Digest): boolean {
    return this.#digests.get(sequence) === digest
  }

  /** The member has a state that was right. */
  end(): void {
    this.#digests.clear()
    this.#asked.clear()
    this.#attempts = 0
    this.#postponed = 0
    this.#nextAt = 0
  }
}
