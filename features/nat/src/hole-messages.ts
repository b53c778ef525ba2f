// The requests with which agents prepare hole punching in their sessions (spec/session-protocol.md §25).

import { whole } from '@myelin/base/check'
import { checks, type MessageType, schemaType } from '@myelin/wire'
import { secretBytes } from './hole-cipher.ts'
import { localAddressesMax, sparePorts } from './limits.ts'

const { bytes, listOf, oneOf, optional, text } = checks
const address = text(64)
const port = whole(0, 65_535, 'a port')

/** Asks a peer to observe this agent. The answer has only `ports`. */
export interface Observe {
  readonly secret?: Uint8Array
  /** Asks for a packet to this port, at the host from which the session comes. */
  readonly knockPort?: number
  /** Where the observer waits for looks, its own port first. */
  readonly ports?: number[]
}

export const observeType: MessageType<Observe> = schemaType<Observe>({
  name: 'mesh-observe',
  schema: {
    secret: optional(bytes(secretBytes)),
    knockPort: optional(port),
    ports: optional(listOf(port, 1 + sparePorts)),
  },
})

/** How a router chooses the outer port for a new destination. `stable` ones keep it (RFC 4787 §4.1). */
export type Mapping = 'stable' | 'sequential' | 'random'

/** Where an agent can be met. It is both the request to punch and its answer. */
export interface Offer {
  /** Half of the secret of the hole. */
  readonly secret: Uint8Array
  /** The latest address at which an observer has seen the agent. */
  readonly seen: string
  readonly mapping: Mapping
  /** The port that a sequential router will use next. */
  readonly nextPort?: number
  /** The port that the router has opened on request. */
  readonly mapped?: string
  /** The addresses of its machine, for a peer in the same network. */
  readonly local: string[]
  /** Whether it takes part in guessing ports. */
  readonly guesses: boolean
}

/** Stands in `local` of an agent that answers full probes, as all do. Agents of 0.4.0 look for it. */
export const fullProbesMark = '/full-probes'

export const offerType: MessageType<Offer> = schemaType<Offer>({
  name: 'mesh-punch',
  schema: {
    secret: bytes(secretBytes),
    seen: address,
    mapping: oneOf('stable', 'sequential', 'random'),
    nextPort: optional(port),
    mapped: optional(address),
    local: listOf(address, localAddressesMax),
    guesses: checks.flag,
  },
})
