// The error class of the command line. `CLI_USAGE` ends the process with 2, every other error with 1.

import { type ErrorReason, MyelinError } from '@myelin/base'

export type CliErrorCode =
  /** The command line itself is wrong: command, option or argument. */
  | 'CLI_USAGE'
  /** The configuration cannot be loaded. */
  | 'CLI_CONFIGURATION'
  /** A file or folder that the command line names does not exist or cannot be read. */
  | 'CLI_INPUT'
  /** There is no agent in this folder, or there is one already. */
  | 'CLI_HOME'
  /** The certificate authority refuses; the message says why. */
  | 'CLI_AUTHORITY'
  /** A process of a swarm failed. */
  | 'CLI_SWARM'
  /** An agent could not be stopped. */
  | 'CLI_RUNNING'
  /** systemd or launchd has refused, or cannot run this agent. */
  | 'CLI_SERVICE'

/** An unknown name together with the known ones, so that the nearest can be suggested. */
export interface UnknownName {
  readonly name: string
  readonly known: readonly string[]
}

export class CliError extends MyelinError<CliErrorCode> {
  readonly unknown: UnknownName | undefined

  constructor(code: CliErrorCode, message: string, parts: CliErrorParts = {}) {
    super(code, message, {
      kind: 'usage',
      cause: parts.cause,
      reason: parts.reason,
      data: parts.data,
    })
    this.unknown = parts.unknown
  }
}

export interface CliErrorParts extends ErrorReason {
  readonly unknown?: UnknownName | undefined
  readonly cause?: unknown
}

export function usageError(message: string, unknown?: UnknownName): CliError {
  return new CliError('CLI_USAGE', message, { unknown })
}
