// The requests that wait for the operator of a member, and those that the operator has approved.

import type { MemberRequest } from '@myelin/authority/members'
import type { Clock } from '@myelin/base'
import type { Ledger } from './ledger.ts'
import { approvalsMax, waitingMax, waitingOfPeerMax } from './limits.ts'
import { insist } from './refusal.ts'
import { hasExpired } from './requests.ts'

export interface Waiting {
  readonly id: string
  readonly from: string
  readonly request: MemberRequest
}

export class Approvals {
  readonly #ledger: Ledger
  readonly #clock: Clock
  /** In memory only, because the founder repeats a request while it waits. */
  readonly #waiting = new Map<string, Waiting>()

  constructor(ledger: Ledger, clock: Clock) {
    this.#ledger = ledger
    this.#clock = clock
  }

  get waiting(): readonly Waiting[] {
    const nowMs = this.#clock.wallMs()
    for (const { id, request } of this.#waiting.values())
      if (hasExpired(request, nowMs)) this.#waiting.delete(id)
    return [...this.#waiting.values()]
  }

  has(id: string): boolean {
    const { authority, approvals } = this.#ledger.state
    return authority?.id === id || Object.hasOwn(approvals, id)
  }

  /** Returns false if the request was waiting already. */
  show(one: Waiting): boolean {
    if (this.#waiting.has(one.id)) return false
    const own = this.waiting.filter(({ from }) => from === one.from)
    if (own.length >= waitingOfPeerMax) this.#waiting.delete(own[0]?.id ?? '')
    insist(this.#waiting.size < waitingMax, 'member_busy')
    this.#waiting.set(one.id, one)
    return true
  }

  /** With `agent`, the certificate has to be that agent's, which takes a signature by its key. */
  async approve(id: string, request: MemberRequest, agent?: string): Promise<void> {
    const isForOne = request.kind === 'token' || request.kind === 'certificate'
    insist(agent === undefined || isForOne, 'agent_unsupported')
    if (!this.has(id)) this.#add(id, request, agent)
    await this.#ledger.durable()
  }

  /** Forgets a request or an approval. The founder can ask again. */
  async withdraw(id: string): Promise<void> {
    const { approvals } = this.#ledger.state
    if (this.#waiting.delete(id)) return
    insist(Object.hasOwn(approvals, id), 'request_unknown')
    delete approvals[id]
    this.#ledger.changed()
    await this.#ledger.durable()
  }

  /** Forgets the requests and approvals of all recoveries and grace periods. */
  endRecovery(): void {
    const { approvals } = this.#ledger.state
    for (const { id, request } of this.#waiting.values())
      if (isRecovery(request)) this.#waiting.delete(id)
    for (const [id, { request }] of Object.entries(approvals)) {
      if (!isRecovery(request)) continue
      delete approvals[id]
      this.#ledger.changed()
    }
  }

  /** Forgets all requests that wait. */
  clear(): void {
    this.#waiting.clear()
  }

  forget(peer: string): void {
    for (const { id, from } of this.#waiting.values()) if (from === peer) this.#waiting.delete(id)
  }

  #add(id: string, request: MemberRequest, agent: string | undefined): void {
    const { state } = this.#ledger
    if (request.kind === 'authority') {
      insist(!this.#ledger.hasKeyInUse, 'authority_exists')
      this.#ledger.dropUnused()
      state.authority = { id, charter: request }
      state.approvals = {}
      this.#waiting.clear()
    } else {
      const nowMs = this.#clock.wallMs()
      // An operator stands for one change of the members at a time.
      const isReplaced = ({ kind }: MemberRequest) => kind === 'members' && kind === request.kind
      const open = Object.entries(state.approvals).filter(
        ([, one]) => !hasExpired(one.request, nowMs) && !isReplaced(one.request),
      )
      insist(open.length < approvalsMax, 'approvals_too_many')
      state.approvals = { ...Object.fromEntries(open), [id]: { request, agent } }
      this.#waiting.delete(id)
    }
    this.#ledger.changed()
  }
}

function isRecovery({ kind }: { readonly kind: string }): boolean {
  return kind === 'recovery' || kind === 'grace'
}
