// What the files that write, carry and receive letters work with.

import type { Clock, Logger, Random, Tracer } from '@myelin/base'
import type { Agent, Fabric } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Credentials } from '../../credentials.ts'
import type { Directory } from '../directory/directory.ts'
import type { MachineDatabase } from '../storage/machine-database.ts'
import type { LetterKey } from '../storage/machine-keys.ts'

export interface PostParts {
  readonly agent: Pick<Fabric, 'mayTrace'> & Pick<Agent, 'id' | 'types' | 'handle' | 'send'>
  readonly database: MachineDatabase
  readonly directory: Directory
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly tracer: Tracer
  /** The key of the person who owns this machine. */
  readonly owner: AgentId
  /** Whether an invitation has let a machine in whose owner does not count yet. */
  isJoining(host: AgentId): boolean
  /** Called when there is something new for an assistant, or for the owner. */
  changed(box: AgentId): void
}

export interface Writer {
  readonly key: LetterKey
  readonly credentials: Credentials
  /** When a person last gave the writer an order. It starts a new chain of letters. */
  readonly promptedMs: number
}
