// A feature's part of the dashboard: tables, or a view with pages and actions.

import type { AgentId } from '@myelin/identity'
import type { ViewNeeds, ViewPage } from './dashboard-view.ts'

export interface DashboardPart<Running> {
  readonly title: string
  /** Called every second while a page is open and the feature is. */
  tables(running: Running, nameOf: (agent: AgentId) => string): Promise<readonly DashboardTable[]>
  /** Called when a person answers a row. It rejects unless the answer has been stored. */
  answer?(running: Running, question: string, text: string): Promise<void>
}

export interface DashboardViewPart<Running, Host, Service = never> {
  readonly title: string
  /** Called once for each opening of the feature. `service` is what its `serve` has returned. */
  open(running: Running, host: Host, service: Service | undefined): Promise<DashboardView>
  /** Whether a page opens the feature for its view although it has no stored state. */
  isWanted?(host: Host): boolean
}

/** What the agent or one of its features gives the page: a view, or tables. */
export type Supplied = { readonly name: string; readonly title: string } & (
  | { view(): Promise<DashboardView> }
  | { tables(nameOf: ViewRequest['nameOf']): Promise<readonly DashboardTable[]> }
)

export interface ViewRequest {
  readonly path: readonly string[]
  readonly query: Readonly<Record<string, string>>
  nameOf(agent: AgentId): string
}

/** Its methods are called about every second while a page is open. The page shows the message of a rejection. */
export interface DashboardView {
  /** Whether the navigation lists it. */
  isUsed(): boolean | Promise<boolean>
  /** Resolves with undefined if there is no such page. */
  page(request: ViewRequest): Promise<ViewPage | undefined>
  /** What it adds to the view "Needs you". */
  needs?(request: Pick<ViewRequest, 'nameOf'>): Promise<ViewNeeds>
  /** Resolves with a sentence that says what has happened, and rejects if nothing has. */
  act?(name: string, given: Readonly<Record<string, string>>): Promise<string>
}

export interface DashboardTable {
  readonly id: string
  readonly name: string
  readonly rows: readonly {
    readonly key: string
    readonly value: string
    /** The name of the agent that has changed it last, and when. */
    readonly by: string
    readonly atMs?: number
    /** Gives the row a field for an answer, and tells `answer` which row that is. */
    readonly question?: string
  }[]
}

/** What the page gets of one feature. */
export interface DashboardSection {
  readonly name: string
  readonly title: string
  readonly tables: readonly DashboardTable[]
}
