// How requests enter a member of PBFT: it numbers and signs its own, and verifies those of others.

import type { NodeId } from '../raft/membership.ts'
import type { PbftFault, PbftRecord, Request } from './messages.ts'
import type { PbftOptions } from './options.ts'
import type { Output } from './output.ts'
import type { PendingRequests } from './pending-requests.ts'
import type { ReplicatedState } from './replicated-state.ts'
import type { PbftSigner } from './signer.ts'

/** Own requests whose numbers are reserved with one record. */
const numbersReserved = 10_000

export interface RequestIntakeParts {
  readonly id: NodeId
  readonly options: PbftOptions
  readonly out: Output
  readonly state: ReplicatedState
  readonly pending: PendingRequests
  /** That of the current epoch. */
  signer(): PbftSigner
}

export class RequestIntake {
  readonly #parts: RequestIntakeParts
  #number = 0
  #numbersUpTo = 0

  constructor(parts: RequestIntakeParts) {
    this.#parts = parts
  }

  /** The numbers that may have been used. */
  get record(): PbftRecord {
    return { kind: 'numbers', upTo: this.#numbersUpTo }
  }

  restore(numbersUpTo: number): void {
    this.#numbersUpTo = numbersUpTo
    this.#number = numbersUpTo
  }

  /** Own requests get higher numbers from now on. */
  skipTo(number: number): void {
    this.#number = Math.max(this.#number, number)
  }

  /** Sends a request to all members, and returns its number. */
  propose(command: Uint8Array): number {
    const { id, out, state, signer } = this.#parts
    this.#number = Math.max(this.#number, state.lastNumberOf(id)) + 1
    if (this.#number > this.#numbersUpTo) {
      this.#numbersUpTo = this.#number + numbersReserved
      out.save(this.record)
    }
    out.promiseAll({ kind: 'request', request: signer().request(this.#number, command) })
    return this.#number
  }

  take(request: Request, ticks: number): PbftFault | undefined {
    const { id, options, pending, state } = this.#parts
    const isClient = state.isClient(request.client)
    if (!isClient && request.client !== id) return 'pbft_client_unknown'
    if (isClient && !state.isNew(request)) {
      this.answer(request)
      return undefined
    }
    // A new member keeps its requests until it has the state that says so.
    const fault = isClient ? this.refuse(request) : undefined
    if (fault === undefined) pending.add(request, ticks, options.statusTicks)
    return fault
  }

  /** Returns why a request must not be in a batch, if there is a reason. */
  refuse(request: Request): PbftFault | undefined {
    const { options, pending, state, signer } = this.#parts
    if (pending.has(request)) return undefined
    if (!state.isClient(request.client)) return 'pbft_client_unknown'
    if (request.command.length > options.batchBytesMax) return 'pbft_too_large'
    if (!signer().isRequest(request)) return 'pbft_signature_invalid'
    return state.admits(request) ? undefined : 'pbft_command_refused'
  }

  /** Reports the result of a request, if the state has it. */
  answer({ client, number }: Pick<Request, 'client' | 'number'>): void {
    const { out, state } = this.#parts
    const result = state.resultOf({ client, number })
    if (result !== undefined) out.answer({ client, number, result })
  }

  /** With a new state or epoch, drops the requests that can no longer take effect. The others wait anew. */
  restart(ticks: number): void {
    const { id, pending, state } = this.#parts
    const isAhead = !state.isClient(id)
    pending.retain((request) => (isAhead && request.client === id) || state.isNew(request))
    pending.restart(ticks)
  }
}
