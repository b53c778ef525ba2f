// Replaces a primary that lets requests wait (Castro and Liskov 1999, section 4.4). Of each member only its latest
// view change is kept. A member cannot return to a view that it has given up, so it only says that it suspects the
// primary until f + 1 members do.

import { equalBytes } from '@myelin/base'
import type { NodeId } from '../raft/membership.ts'
import type { Agreement } from './agreement.ts'
import type { Epoch } from './epochs.ts'
import { signedBytes, timeoutDoublingsMax } from './limits.ts'
import type { Certificate, Digest, NewView, PbftFault, PbftRecord, ViewChange } from './messages.ts'
import type { PbftOptions } from './options.ts'
import type { Output } from './output.ts'
import { postponedTicksMax } from './pending-requests.ts'
import { planOf } from './plan.ts'
import { honestOf, quorumOf } from './quorum.ts'
import type { PbftSigner } from './signer.ts'

export interface ViewChangesParts {
  readonly id: NodeId
  readonly members: readonly NodeId[]
  readonly options: PbftOptions
  readonly signer: PbftSigner
  readonly out: Output
  readonly agreement: Agreement
  readonly epoch: Epoch
  stable(): Certificate | undefined
  settle(certificate: Certificate): void
  /** A view has begun. */
  entered(): void
}

export class ViewChanges {
  /** How the current view began. Undefined for the first view, and before a view begins. */
  newView: NewView | undefined
  /** About how much the latest view change has to carry over each link. 0 once requests take effect again. */
  changeBytes = 0
  readonly #parts: ViewChangesParts
  readonly #changes = new Map<NodeId, ViewChange>()
  /** For how many more ticks each member counts as suspecting the primary of this view. */
  readonly #suspicions = new Map<NodeId, number>()
  #failed = 0
  #waited = 0
  #postponed = 0

  constructor(parts: ViewChangesParts) {
    this.#parts = parts
  }

  /** How long a request or a view change may take. */
  get viewTimeoutTicks(): number {
    return this.#parts.options.viewTimeoutTicks * 2 ** Math.min(this.#failed, timeoutDoublingsMax)
  }

  /** Requests take effect again. */
  progressed(): void {
    this.#failed = Math.max(0, this.#failed - 1)
    if (this.#parts.agreement.isActive) this.changeBytes = 0
  }

  /** `isLate` says that a request has waited for too long. */
  tick({ isLate, isTransferring }: { isLate: boolean; isTransferring: boolean }): void {
    const { agreement, members } = this.#parts
    for (const [node, ticks] of this.#suspicions)
      if (ticks > 1) this.#suspicions.set(node, ticks - 1)
      else this.#suspicions.delete(node)
    if (agreement.isActive) {
      if (isLate) this.#suspect()
      return
    }
    // Members that have gone further have given up this view, too.
    const given = [...this.#changes.values()].filter(({ view }) => view >= agreement.view)
    if (given.length < quorumOf(members.length)) return
    if (isTransferring && this.#postponed < postponedTicksMax(this.changeBytes))
      this.#postponed += 1
    else this.#waited += 1
    if (this.#waited > this.viewTimeoutTicks) this.start(agreement.view + 1)
  }

  takeSuspicion(from: NodeId, view: number): PbftFault | undefined {
    const { agreement, options } = this.#parts
    if (view !== agreement.view || !agreement.isActive) return 'pbft_wrong_view'
    this.#suspicions.set(from, options.viewTimeoutTicks)
    this.#join()
    return undefined
  }

  /** Gives up the current view. */
  start(view: number): void {
    const { agreement, out } = this.#parts
    agreement.leave(view)
    this.#postponed = 0
    this.#suspicions.clear()
    this.newView = undefined
    this.#failed += 1
    this.#waited = 0
    out.save({ kind: 'view', view })
    this.repeat()
  }

  /** Tells all members what this one knows, until the next view begins. */
  repeat(): void {
    const { agreement, signer, out, stable } = this.#parts
    if (agreement.isActive) return
    const { view } = agreement
    const change = signer.change({ view, stable: stable(), prepared: agreement.certificates() })
    out.promiseAll({ kind: 'view-change', change })
  }

  take(from: NodeId, change: ViewChange): PbftFault | undefined {
    const { agreement, signer, options, settle } = this.#parts
    const known = this.#changes.get(from)
    const isOver = agreement.isActive ? change.view <= agreement.view : change.view < agreement.view
    if (isOver || (known !== undefined && known.view > change.view)) return 'pbft_wrong_view'
    if (known !== undefined && equalBytes(known.signature, change.signature)) return undefined
    if (change.node !== from || !signer.isChange(change, options.window))
      return 'pbft_certificate_invalid'
    this.#changes.set(from, change)
    if (change.stable !== undefined) settle(change.stable)
    this.#join()
    if (!agreement.isActive) this.#estimateBytes([...this.#changes.values()])
    this.begin()
    return undefined
  }

  /** Begins the view if this member is its primary, and a quorum has given up the one before. */
  begin(): void {
    const { agreement, members, signer, id, out } = this.#parts
    const { view } = agreement
    if (agreement.isActive || signer.primaryOf(view) !== id) return
    const given = [...this.#changes.values()].filter((change) => change.view === view)
    if (given.length < quorumOf(members.length)) return
    // The others will ask the primary for the batches, so it must have them all.
    const complete = given.filter((change) => this.#missing(change).length === 0)
    const own = complete.find(({ node }) => node === id)
    if (own === undefined || complete.length < quorumOf(members.length)) {
      this.askMissing()
      return
    }
    const others = complete.filter((change) => change !== own)
    const changes = [own, ...others].slice(0, quorumOf(members.length))
    const newView = signer.newView({ view, changes })
    this.enter(newView)
    for (const to of members) if (to !== id) out.promise(to, { kind: 'new-view', newView })
  }

  takeNewView(newView: NewView): PbftFault | undefined {
    const { agreement, signer, options } = this.#parts
    const { view } = newView
    if (view < agreement.view || (view === agreement.view && agreement.isActive))
      return 'pbft_wrong_view'
    if (!signer.isNewView(newView, options.window)) return 'pbft_certificate_invalid'
    this.enter(newView)
    return undefined
  }

  enter(newView: NewView): void {
    const { agreement, epoch, signer, out, settle, entered } = this.#parts
    const plan = planOf(newView.changes, signer.digestOf([]), epoch.start)
    this.newView = newView
    this.#estimateBytes(newView.changes)
    this.#suspicions.clear()
    this.#waited = 0
    out.save({ kind: 'new-view', newView })
    if (plan.stable !== undefined) settle(plan.stable)
    agreement.enter(newView.view, plan)
    for (const [node, { view }] of this.#changes)
      if (view <= newView.view) this.#changes.delete(node)
    entered()
  }

  askMissing(): void {
    const { agreement } = this.#parts
    for (const change of this.#changes.values())
      if (change.view === agreement.view)
        for (const { sequence, digest } of this.#missing(change)) agreement.ask(sequence, digest)
  }

  /** Whether a view change has prepared this batch. */
  isWanted(sequence: number, digest: Digest): boolean {
    return [...this.#changes.values()].some(({ prepared }) =>
      prepared.some((one) => one.sequence === sequence && one.digest === digest),
    )
  }

  *records(): Generator<PbftRecord> {
    yield { kind: 'view', view: this.#parts.agreement.view }
    if (this.newView !== undefined) yield { kind: 'new-view', newView: this.newView }
  }

  /** A link carries one view change, a new view with a quorum of them, and the votes for their batches. */
  #estimateBytes(changes: readonly ViewChange[]): void {
    const quorum = quorumOf(this.#parts.members.length)
    const certificates = Math.max(0, ...changes.map(({ prepared }) => prepared.length))
    this.changeBytes = certificates * quorum * signedBytes * (quorum + 2)
  }

  #suspect(): void {
    const { agreement, id, options, out } = this.#parts
    const leftTicks = this.#suspicions.get(id) ?? 0
    if (leftTicks > options.viewTimeoutTicks - options.statusTicks) return
    out.tell({ kind: 'suspect', view: agreement.view })
    this.takeSuspicion(id, agreement.view)
  }

  /** Follows as soon as an honest member is among those that have gone further, or want to. */
  #join(): void {
    const { agreement, members } = this.#parts
    const later = [...this.#changes.values()].filter(({ view }) => view > agreement.view)
    const willing = new Set([...later.map(({ node }) => node), ...this.#suspicions.keys()])
    const honest = honestOf(members.length)
    if (later.length >= honest) this.start(Math.min(...later.map(({ view }) => view)))
    else if (willing.size >= honest) this.start(agreement.view + 1)
  }

  #missing({ prepared }: ViewChange): readonly Certificate[] {
    const { agreement } = this.#parts
    return prepared.filter(
      ({ sequence, digest }) =>
        sequence > agreement.low && agreement.batchOf(sequence, digest) === undefined,
    )
  }
}
