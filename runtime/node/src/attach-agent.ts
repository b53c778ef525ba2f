// The entry to the attached client, which only a program that attaches loads.

import type { BuiltInFeature, PartsOf } from '@myelin/agent'
import { builtInFeatures } from '@myelin/agent'
import { programTracer } from '@myelin/base/tracing'
import type { AttachedCore, AttachOptions, CommonCore } from '@myelin/door/attach'

type AtDoor = PartsOf<BuiltInFeature, 'atDoor'>
type Common = PartsOf<BuiltInFeature, 'common'>

/** What `attachAgent` returns. Its members work like those of `createAgent`. */
export interface AttachedAgent extends AttachedCore, Omit<AtDoor, 'topics'> {
  readonly topics: AttachedCore['topics'] & AtDoor['topics']
}

/** What the agents of `createAgent` and `attachAgent` both have, so that a function can take either. */
export interface CommonAgent extends CommonCore, Omit<Common, 'topics'> {
  readonly topics: CommonCore['topics'] & Common['topics']
}

/**
 * Attaches this program to a running agent, such as that of `myelin up`. Without `home`, it is the
 * agent that a command in the current folder means. It never starts an agent.
 *
 * It rejects with `NODE_DAEMON_ABSENT` if none is running after `waitMs`.
 *
 * @example
 * await using agent = await attachAgent()
 */
export async function attachAgent(options: AttachOptions = {}): Promise<AttachedAgent> {
  const { attach } = await import('@myelin/door/attach')
  const agent = await programTracer.run(undefined, () => attach(options, builtInFeatures))
  return agent as AttachedAgent
}
