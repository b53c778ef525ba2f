// Members that miss something tell the others how far they are, and get what they lack: votes, batches, the current
// view, or a whole state. So lost messages need no acknowledgements.

import { largeProposalBytes } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import type { Agreement } from './agreement.ts'
import type { Checkpoints } from './checkpoints.ts'
import { catchUpBatchesMax, travelBytesPerTick } from './limits.ts'
import type { Evidence, PbftMessageOf } from './messages.ts'
import type { PbftOptions } from './options.ts'
import type { Output } from './output.ts'
import type { PendingRequests } from './pending-requests.ts'
import type { ReplicatedState } from './replicated-state.ts'
import { StateTransfer } from './state-transfer.ts'
import type { ViewChanges } from './view-changes.ts'

export interface CatchUpParts {
  readonly id: NodeId
  readonly members: readonly NodeId[]
  readonly options: PbftOptions
  readonly out: Output
  readonly agreement: Agreement
  readonly checkpoints: Checkpoints
  readonly views: ViewChanges
  readonly pending: PendingRequests
  readonly state: ReplicatedState
  /** The proof that the primary of a view has lied. */
  proofAgainst(view: number): Evidence | undefined
}

/** An idle member tells how far it is this many times less often. */
const idleFactor = 10

export class CatchUp {
  readonly transfer: StateTransfer
  readonly #parts: CatchUpParts
  /** How far this member was when it last told the others. */
  #told = -1
  #tick = 0
  /** How far each member that lags has last said that it is, and since when. */
  readonly #others = new Map<NodeId, { readonly executed: number; readonly sinceTick: number }>()

  constructor(parts: CatchUpParts) {
    this.#parts = parts
    this.transfer = new StateTransfer(parts.id, parts.members)
  }

  tick(tick: number, transferring: readonly NodeId[]): void {
    this.transfer.postpone(transferring)
    this.#tick = tick
    const { statusTicks } = this.#parts.options
    if (tick % (this.#isWaiting ? statusTicks : idleFactor * statusTicks) === 0) this.report(tick)
  }

  /** Asks for more as soon as what the others have sent at once is executed. */
  progressed(tick: number): void {
    if (this.#parts.state.executed >= this.#told + catchUpBatchesMax) this.report(tick)
  }

  get status(): PbftMessageOf<'status'> {
    const { agreement, checkpoints, state } = this.#parts
    const { view, isActive } = agreement
    return { kind: 'status', view, isActive, stable: checkpoints.low, executed: state.executed }
  }

  /** Tells how far this member is, and asks again for all that it waits for. */
  report(tick: number): void {
    const { agreement, checkpoints, views, pending, out, options, state } = this.#parts
    const { executed } = state
    out.tell(this.status)
    views.repeat()
    views.askMissing()
    if (!pending.isPostponed) agreement.askMissing()
    for (const request of pending.takeRepeated(tick, catchUpBatchesMax))
      out.tell({ kind: 'request', request })
    const { vouched, isDiverged } = checkpoints
    const isStuck = executed === this.#told && (vouched?.sequence ?? 0) > executed
    if (vouched !== undefined && (isStuck || isDiverged)) {
      const one = this.transfer.next(vouched, tick, options.statusTicks)
      if (one !== undefined) out.send(one, { kind: 'ask-state', sequence: vouched.sequence })
    }
    this.#told = executed
  }

  answer(to: NodeId, message: PbftMessageOf<'status' | 'ask-batch' | 'ask-state'>): void {
    const { agreement, checkpoints, out } = this.#parts
    if (message.kind === 'status') this.#answerStatus(to, message)
    else if (message.kind === 'ask-batch') {
      const { sequence, digest } = message
      const batch = agreement.batchOf(sequence, digest)
      if (batch !== undefined) out.send(to, { kind: 'batch', sequence, batch })
    } else {
      const { sequence } = message
      const state = checkpoints.stateAt(sequence)
      if (state !== undefined) out.send(to, { kind: 'state', sequence, state })
    }
  }

  #answerStatus(to: NodeId, { view, isActive, stable, executed }: PbftMessageOf<'status'>): void {
    const { agreement, checkpoints, views, out, proofAgainst } = this.#parts
    checkpoints.repeat(to, stable)
    if (view < agreement.view || (view === agreement.view && !isActive)) {
      const { newView } = views
      if (newView !== undefined) out.promise(to, { kind: 'new-view', newView })
      const evidence = proofAgainst(view)
      if (evidence !== undefined) out.send(to, { kind: 'evidence', evidence })
    }
    this.#sendExecuted(to, executed)
    if (view === agreement.view) agreement.repeat(to, executed)
  }

  #sendExecuted(to: NodeId, executed: number): void {
    const { agreement, state, out, options } = this.#parts
    const last = Math.min(state.executed, executed + catchUpBatchesMax)
    const known = this.#others.get(to)
    const sinceTick = known?.executed === executed ? known.sinceTick : this.#tick
    if (executed < state.executed) this.#others.set(to, { executed, sinceTick })
    else this.#others.delete(to)
    const isNear = state.executed - executed <= options.openMax
    let bytes = 0
    for (let sequence = executed + 1; sequence <= last; sequence += 1) {
      const batch = agreement.decided(sequence)
      if (batch === undefined || bytes > options.batchBytesMax) break
      for (const { command } of batch) bytes += command.length
      // One that is only a little behind is most likely getting a large batch from the primary.
      const isOnItsWay = this.#tick - sinceTick < bytes / travelBytesPerTick
      if (isNear && bytes > largeProposalBytes && isOnItsWay) break
      out.send(to, { kind: 'executed', sequence, batch })
    }
  }

  get #isWaiting(): boolean {
    const { agreement, checkpoints, members, pending, state } = this.#parts
    const isBetweenEpochs = state.members.join() !== members.join()
    const isBehind =
      agreement.isOpen(state.executed) || state.executed < checkpoints.low || isBetweenEpochs
    return isBehind || !agreement.isActive || pending.size > 0
  }
}
