// The attached client, with the members of the built-in features.

import type { BuiltInFeature, PartsOf } from '@myelin/agent'
import { programTracer } from '@myelin/base/tracing'
import { type AttachedCore, type AttachOptions, attach, type CommonCore } from '@myelin/door/attach'
import { type AttachedFeatures, attachedFeatures } from './attached-features.ts'

type Common = PartsOf<BuiltInFeature, 'common'>

/** What `attachAgent` returns. Its members work like those of `createAgent`. */
export interface AttachedAgent extends AttachedCore, Omit<AttachedFeatures, 'topics'> {
  readonly topics: AttachedCore['topics'] & AttachedFeatures['topics']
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
  const agent = await programTracer.run(undefined, () => attach(options, attachedFeatures))
  return agent as AttachedAgent
}
