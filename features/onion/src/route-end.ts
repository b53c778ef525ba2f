// The last agent of a route, where its caller can meet the caller of another route. @myelin/dark has the rules for that.

import type { Command } from './command.ts'

/** The end of one route at this agent. */
export interface RouteEnd {
  /** The data that fits in one command. */
  readonly dataBytes: number
  answer(command: Command): Promise<void>
  /** Joins the route with another: what comes on the one leaves on the other. */
  join(other: RouteEnd): void
  /** Ends the route at once. */
  cut(): void
}

export interface PlaceCounts {
  /** Descriptors that the agent keeps. */
  readonly descriptors: number
  /** Domains that wait here for callers. */
  readonly points: number
  /** Callers that were announced to a domain, and those that met one. */
  readonly introduced: number
  readonly met: number
  /** By their faults. */
  readonly refused: Readonly<Record<string, number>>
}

/** Takes the commands that neither extend a route nor carry data. */
export interface RoutePlace extends Disposable {
  readonly counts: PlaceCounts
  obey(command: Command, end: RouteEnd): Promise<void>
  /** Called when a route has ended. */
  left(end: RouteEnd): void
}
