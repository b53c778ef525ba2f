// What a page can ask for, and where it comes from.

import type { Lease, MachineOwner, Overview } from '@myelin/assistants'
import type { MetricFamily } from '@myelin/base'
import type { DashboardSection, Supplied, ViewNeeds, ViewRequest } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { AgentConsole, ConsoleState } from './agent-console.ts'

/** Who is connected with whom. */
export interface MeshPicture {
  readonly self: { readonly agent: AgentId; readonly name: string }
  readonly agents: readonly {
    readonly agent: AgentId
    readonly name: string
    readonly state: string
    readonly isConnected: boolean
  }[]
  readonly links: readonly (readonly [AgentId, AgentId])[]
}

/** The same in few bytes. The first agent is this one, and links name agents by their places. */
export interface MeshGraph {
  readonly agents: readonly {
    readonly id: string
    readonly name: string
    readonly isLinked: boolean
  }[]
  readonly links: readonly (readonly [number, number])[]
  /** With those that are left out. */
  readonly agentCount: number
  readonly linkCount: number
}

/** Long work of an agent in the mesh. */
export interface LongWork {
  readonly agent: AgentId
  readonly name: string
  readonly work: string
  readonly state: string
  readonly detail: string
  /** From 0 to 1. */
  readonly progress: number
  readonly atMs: number
}

export interface PageSources {
  /** Opens the assistants if they are closed. */
  human(): Promise<MachineOwner>
  /** While this is false, a page does not call `human` unless the person acts. The default is true. */
  hasAssistants?(): boolean
  readonly console?: AgentConsole
  /** Asks the other members of the mesh. */
  mesh(): Promise<MeshPicture>
  metrics(): readonly MetricFamily[]
  work(): readonly LongWork[]
  /** The tables of the agent's features. */
  sections?(): Promise<readonly DashboardSection[]>
  supplied?(): Promise<readonly Supplied[]>
  /** Returns a function that gives no two agents the same name. */
  names?(): ViewRequest['nameOf']
  /** With a required audit log, it rejects unless the record is on the disk. */
  audit?(action: AuditedAction): Promise<void>
}

export interface AuditedAction {
  readonly event: 'requested' | 'done' | 'failed'
  readonly action: string
  readonly subject: string
  readonly reason: string
}

/** The parts that a reader gets who names none, each with its current value. */
export interface PageState extends Omit<Overview, 'nowMs' | 'leases'>, ConsoleState {
  readonly hasAssistants: boolean
  /** `isContested` marks one that overlaps with that of another holder, as after a split of the network. */
  readonly leases: readonly (Lease & { readonly isContested: boolean })[]
  readonly mesh: MeshPicture
  readonly work: readonly LongWork[]
  readonly sections: readonly DashboardSection[]
  /** The sums of all series, by the name of the metric. */
  readonly metrics: Readonly<Record<string, { readonly kind: string; readonly value: number }>>
}

export interface ListedView {
  readonly name: string
  readonly title: string
}

/** The parts that a reader has to name. */
export interface NamedParts {
  /** `health`, `mail` and `peers` with their hidden characters, which the page makes visible. */
  readonly checks: ConsoleState['health']
  readonly undelivered: ConsoleState['mail']
  readonly contacts: ConsoleState['peers']
  /** Failing checks and dead letters. */
  readonly troubleCount: number
  /** `needs` without their texts. */
  readonly askers: readonly { readonly id: string; readonly from: string }[]
  readonly graph: MeshGraph
  /** Those that are in use. */
  readonly views: readonly ListedView[]
  readonly viewNeeds: readonly (ListedView & ViewNeeds)[]
  readonly viewNeedCount: number
}

export type PartName = keyof PageState | keyof NamedParts
