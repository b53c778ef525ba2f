// A feature's part of the dashboard: a section with tables.

import type { AgentId } from '@myelin/identity'

export interface DashboardPart<Running> {
  readonly title: string
  /** Called every second while a page is open and the feature is. */
  tables(running: Running, nameOf: (agent: AgentId) => string): Promise<readonly DashboardTable[]>
  /** Called when a person answers a row. It rejects unless the answer has been stored. */
  answer?(running: Running, question: string, text: string): Promise<void>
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
