// Lets an anycast choose another program of the calling agent.

import type { Fabric } from '@myelin/fabric'

/** The other programs of this agent, as one member of a pool. */
export interface LocalPool extends Pick<Fabric, 'request' | 'requestStream'> {
  /** Whether one of them subscribes to the topic and handles the type. */
  serves(topic: string, type: string): boolean
}

/** The key of a `LocalPool` in the options of an anycast. No caller outside this package can set it. */
export const localPool: unique symbol = Symbol('local pool')
