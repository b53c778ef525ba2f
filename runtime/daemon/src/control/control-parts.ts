// The parts of the agent that its methods use.

import type { NodeAgent } from '@myelin/agent'
import type { Clock } from '@myelin/base'
import type { DoorRights } from '@myelin/door'
import type { CallBasics, CallValues, PeerLookup } from '@myelin/feature'
import type { SendingMembers } from '../programs/command-programs.ts'
import type { ControlListeners } from './control-listeners.ts'
import type { ReloadOutcome } from './control-results.ts'
import type { NetworkEvents } from './network-events.ts'
import type { PeerKeeper } from './peer-keeper.ts'

export interface ControlParts {
  readonly agent: NodeAgent
  readonly clock: Clock
  /** Called with peers that should stay connected. A command that runs for one call has none. */
  readonly keeper?: PeerKeeper
  /** Reads the configuration again. A command that runs for one call has just read it. */
  readonly reload?: () => Promise<ReloadOutcome>
  /** Asks the process of a daemon to end. */
  readonly stop?: (() => void) | undefined
  /** The file that the log goes to, if the settings name none. */
  readonly logFile?: string | undefined
  /** The latest events at a running agent. */
  readonly events?: NetworkEvents
  /** The listeners at a running agent. */
  readonly listeners?: ControlListeners
}

export interface CallParts extends ControlParts {
  /** Aborts when the caller closes the call, or the connection ends. */
  readonly signal: AbortSignal
  /** Aborts when the connection ends. The default is `signal`. */
  readonly connection?: AbortSignal
  /** The members through which the caller sends. The default is those of the commands. */
  readonly sender?: SendingMembers
  readonly values?: CallValues | undefined
  /** The default is those of a command. */
  readonly rights?: DoorRights
  readonly nameOf?: PeerLookup['nameOf']
  readonly upgrade?: CallBasics['upgrade']
}
