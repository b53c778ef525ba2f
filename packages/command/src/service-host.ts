// What a command needs that runs an agent for one task, such as a bridge. Peers know this agent by its own name and key
// and give it a role, so the task never has more rights than that role.

import type { Logger } from '@myelin/base'
import type { CommandContext } from './command.ts'
import type { Output } from './terminal/output.ts'

/** The context of a command with `runsAgent`. */
export type ServiceContext<Host = object> = CommandContext<Host> & { readonly options: object }

/** `Agent` is what the task needs of the agent. */
export interface ServiceHost<Agent> {
  /** Resolves when the agent has ended. Rejects if `start` does. That runs before the agent listens, and `started` resolves when it does. */
  runService(
    context: ServiceContext,
    start: (agent: Agent, started: Promise<void>) => Promise<AsyncDisposable>,
  ): Promise<void>
  /** Writes warnings and errors to the standard error, as JSON if the command prints JSON. */
  warningLogger(output: Output): Promise<Logger>
}
