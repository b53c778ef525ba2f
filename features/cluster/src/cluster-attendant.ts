// All that a member does beside its protocol: it knows its cluster from others, calls the roll, changes
// the members, and says why a call has failed.

import type { Clock, Logger } from '@myelin/base'
import type { MemberLinks } from '@myelin/consensus'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { clusterFault } from './call-errors.ts'
import type { ClusterCore } from './cluster-core.ts'
import { explained, type FaultView, withDoubt } from './cluster-faults.ts'
import type { ClusterIdentity, ClusterIdentityParts } from './cluster-identity.ts'
import { removedText, supersededText } from './cluster-members.ts'
import { MemberChanges } from './member-changes.ts'
import { Presence } from './member-presence.ts'
import { RollCall } from './roll-call.ts'

export interface AttendantParts {
  readonly id: string
  readonly core: ClusterCore
  readonly identity: ClusterIdentity
  readonly notes: ClusterIdentityParts['notes'] & { noteMembers(members: readonly string[]): void }
  readonly clock: Clock
  readonly links: MemberLinks
  readonly logger: Logger
  stateBytes(): number
  /** Proposes a command without an effect. */
  begin(): Promise<unknown>
}

export class Attendant implements Disposable {
  readonly roll: RollCall
  readonly changes: MemberChanges
  readonly #parts: AttendantParts
  readonly #presence: Presence

  constructor(parts: AttendantParts) {
    const { id, core, identity, notes, clock, logger } = parts
    this.#parts = parts
    this.roll = new RollCall({
      id,
      clock,
      status: () => core.status,
      kind: () => this.kind,
      send: (to, frame) => identity.send(to, frame),
      isForeign: (peer) => identity.isForeign(peer),
      answered: (from, answer) => this.#presence.answered(from, answer, identity.isForeign(from)),
      superseded: (by) => {
        if (notes.kind.supersededBy === undefined) logger.log('error', 'cluster-superseded', { by })
        void notes.note({ supersededBy: by })
      },
      rolled: () => {
        identity.look()
        const isIdle = identity.awaitsCommand && core.status.role === 'leader'
        if (isIdle && core.status.tolerates === 'crashes') parts.begin().catch(() => {})
      },
    })
    const shared = {
      ...parts,
      ask: (node: string) => this.roll.ask([node]),
      requireStanding: () => this.requireStanding(),
    }
    this.#presence = new Presence(shared)
    this.changes = new MemberChanges({
      ...shared,
      presence: this.#presence,
      unreachable: () => this.roll.attendance.unreachable,
      isRemoved: () => this.roll.isRemoved,
    })
  }

  get kind() {
    const { core, notes } = this.#parts
    if (notes.kind.tolerates === 'lies') notes.noteMembers(core.status.members.voters)
    return notes.kind
  }

  get view(): FaultView {
    return { ...this.roll.attendance, id: this.#parts.id, status: this.#parts.core.status }
  }

  /** A replica of this cluster has spoken. */
  heard(from: string, committed?: number): void {
    this.roll.heard(from)
    this.#presence.heard(from, committed)
  }

  refusedToJoin(from: string): void {
    this.#presence.refusedToJoin(from)
  }

  /** Returns why a frame was refused, or undefined. */
  take(from: AgentId, bytes: Uint8Array, snapshot: Uint8Array | undefined): string | undefined {
    const { core, identity, notes } = this.#parts
    const frame = identity.take(from, bytes)
    if (frame.length === 0 || this.roll.take(from, frame)) return undefined
    if (notes.kind.supersededBy !== undefined) return 'cluster_superseded'
    return identity.isForeign(from) ? 'cluster_foreign' : core.take(from, frame, snapshot)
  }

  /** Runs a call of the program. `effect` names what it changes, for an error that leaves that open. */
  async asMember<Value>(work: () => Promise<Value>, effect?: string): Promise<Value> {
    this.requireStanding()
    try {
      return await work()
    } catch (error) {
      const fault = this.#standingFault
      if (fault !== undefined) throw withDoubt(fault, effect)
      throw error instanceof NodeError ? error : explained(error, this.view, effect)
    }
  }

  [Symbol.dispose](): void {
    // Notes the members of PBFT.
    void this.kind
    this.roll[Symbol.dispose]()
  }

  /** Throws if this agent takes no part any more. */
  requireStanding(): void {
    const fault = this.#standingFault ?? this.#parts.core.stopped
    if (fault !== undefined) throw fault
  }

  /** A removed agent must not blame a missing majority. */
  get #standingFault(): NodeError | undefined {
    const { supersededBy } = this.#parts.notes.kind
    if (supersededBy === undefined && !this.roll.isRemoved) return undefined
    const { says, mend } = supersededBy === undefined ? removedText : supersededText(supersededBy)
    return clusterFault(`${says}; ${supersededBy === undefined ? `run: ${mend}` : mend}`)
  }
}
