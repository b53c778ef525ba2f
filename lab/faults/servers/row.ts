// What a row of the table gives to the judge. A row is one file, and one line in rows.ts.

import type { Cell } from './cell.ts'

export const troubleNames = [
  'killed',
  'frozen',
  'refusing',
  'full',
  'slow',
  'empty',
  'renewed',
] as const

export type TroubleName = (typeof troubleNames)[number]

export interface Row {
  /** In lower case. `--only` takes it, or its first word. */
  readonly server: string
  /** What Myelin uses it for. */
  readonly use: string
  /** The words that make the server print its version; the first is its program. */
  readonly version: readonly [string, ...string[]]
  /** Troubles that this server cannot have, with the reason. */
  readonly without?: Partial<Record<TroubleName, string>>
  /** The only troubles to play, where another row has the others for the same server. */
  readonly only?: readonly TroubleName[]
  /** Starts the server and the agents. What is given to the cell ends with it. */
  open(cell: Cell): Promise<Scene>
}

export interface Scene {
  /** How Myelin names this server, such as by its port. */
  readonly named: RegExp
  /** The trouble that the cell asks for. */
  readonly trouble: Trouble
  /** One piece of work through the public API. It resolves when Myelin has confirmed it. */
  work(id: string): Promise<unknown>
  /** Those of the confirmed pieces that have not arrived. It is asked again until none is left. */
  missing(ids: readonly string[]): Promise<readonly string[]> | readonly string[]
  /** Does what Myelin advises after a loss, where it cannot go on by itself. */
  followAdvice?(): Promise<unknown>
}

export interface Trouble {
  begin(): Promise<unknown> | unknown
  /** Asks the server, not Myelin, while the trouble lasts. False fails the cell. */
  isReal(): Promise<boolean> | boolean
  end(): Promise<unknown> | unknown
  /** Resolves when another server has taken over. The trouble then comes under load, and work must go on. */
  failover?(): Promise<unknown>
  /** An error, a line of health or a line of the log must have this beside the server's name. */
  readonly cause?: RegExp
  /** Where the server loses data: what Myelin must say if confirmed work is missing. */
  readonly loss?: RegExp
}
