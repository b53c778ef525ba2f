// The peers that get what is not addressed to them: broadcasts, publications, and what features of
// the agent tell by themselves. Whatever goes through all peers, or passes on a message to many,
// does it here or with `postToAudience`, so that the gate of each peer decides.

import { type Clock, describeError } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { DeliveryOptions } from './message.ts'
import { requireAllowed } from './posting.ts'
import { passedOver, roomOf, whenDrained } from './room.ts'

/**
 * The result of a broadcast: the peers that got the message, and those that did not, with the
 * reason.
 */
export interface BroadcastOutcome {
  readonly delivered: readonly AgentId[]
  readonly failed: readonly { readonly agent: AgentId; readonly reason: string }[]
}

/** What the rules of a recipient have to allow. */
export interface Subject {
  readonly type: string
  /** The name of a resource in permission rules, such as `topic/news`. */
  readonly about?: string | undefined
}

/** Options of `tell`. */
export interface TellOptions extends DeliveryOptions {
  /** The message inside, if this one only carries it. The peer has to be allowed both. */
  readonly carries?: Subject | undefined
}

export interface AudienceParts {
  readonly clock: Clock
  readonly connections: Connections
}

/** The peers that may get messages which are not addressed to them. */
export class Audience {
  readonly #parts: AudienceParts

  constructor(parts: AudienceParts) {
    this.#parts = parts
  }

  /** Whether a peer may be told this. Undefined if it has no session. */
  includes(agent: AgentId, { type, about }: Subject): boolean | undefined {
    return this.#parts.connections.links.any(agent)?.gate.mayBeTold(type, about)
  }

  /** Whether a peer of the audience may be sent this type by name. Undefined if it has no session. */
  addresses(agent: AgentId, type: string): boolean | undefined {
    const gate = this.#parts.connections.links.any(agent)?.gate
    return gate?.isInAudience && gate.mayReceive(type)
  }

  /** Sends to one peer, in a new session if necessary. Rejects with `FABRIC_FORBIDDEN` if it may not be told. */
  async tell(to: AgentId, type: string, bytes: Uint8Array, options: TellOptions): Promise<void> {
    const { clock, connections } = this.#parts
    const { carries, signal } = options
    const give = (link: Link) => {
      requireAudience(link, { type })
      if (carries !== undefined) requireAudience(link, carries)
      link.notePosted(type)
      return link.session.post(type, bytes, options) ? undefined : link
    }
    const open = connections.openLink(to)
    const full = open === undefined ? await connections.through(to, { signal }, give) : give(open)
    if (full !== undefined) await whenDrained(full, { clock, signal })
  }

  /** Peers that get only what is addressed to them appear in neither list of the outcome. */
  async broadcast(
    type: string,
    bytes: Uint8Array,
    options: DeliveryOptions,
  ): Promise<BroadcastOutcome> {
    const { links } = this.#parts.connections
    const delivered: AgentId[] = []
    const failed: { agent: AgentId; reason: string }[] = []
    const letter = { subject: { type }, carrier: type, bytes, options }
    const attempt = async (agent: AgentId) => {
      try {
        if (links.get(agent) === undefined)
          throw new FabricError('FABRIC_UNREACHABLE', 'the session is closing')
        const wait = postToAudience(this.#parts, agent, letter)
        if (wait !== undefined) await wait
        delivered.push(agent)
      } catch (error) {
        failed.push({ agent, reason: describeError(error) })
      }
    }
    const agents = links.agents.filter((agent) => links.any(agent)?.gate.isInAudience !== false)
    await Promise.all(agents.map(attempt))
    return { delivered, failed }
  }
}

/** A message to many, encoded once for all of them. */
export interface Letter {
  readonly subject: Subject
  /** The type under which it travels in a session. */
  readonly carrier: string
  readonly bytes: Uint8Array
  readonly options: DeliveryOptions
  /** Gives it to the session in another way than as `bytes`, and returns what `session.post` does. */
  readonly post?: ((link: Link) => boolean) | undefined
}

/**
 * Gives one peer its copy. Returns undefined if the session has accepted it and has room for more.
 * Otherwise the promise waits until the peer reads, but not forever.
 */
export function postToAudience(
  parts: AudienceParts,
  agent: AgentId,
  letter: Letter,
): Promise<void> | undefined {
  const link = parts.connections.openLink(agent)
  if (link === undefined) return postLater(parts, agent, letter)
  if (link.isStuck) throw passedOver()
  if (postCopy(link, letter)) return undefined
  return roomOf(link, { clock: parts.clock, signal: letter.options.signal })
}

async function postLater(
  { clock, connections }: AudienceParts,
  agent: AgentId,
  letter: Letter,
): Promise<void> {
  const { signal } = letter.options
  const full = await connections.through(agent, { signal }, (link) =>
    postCopy(link, letter) ? undefined : link,
  )
  if (full !== undefined) await roomOf(full, { clock, signal })
}

/** The program wanted to reach this peer, so a refusal by its roles is logged. */
function postCopy(link: Link, { subject, carrier, bytes, options, post }: Letter): boolean {
  const { type, about } = subject
  link.notePosted(type)
  if (link.gate.mayBeTold(type, about))
    return post?.(link) ?? link.session.post(carrier, bytes, options)
  requireAllowed(link, type)
  if (about !== undefined) link.gate.hears(type, about)
  throw notTold(link, subject)
}

function requireAudience(link: Link, subject: Subject): void {
  if (!link.gate.mayBeTold(subject.type, subject.about)) throw notTold(link, subject)
}

function notTold({ gate }: Link, { type, about }: Subject): FabricError {
  const hint = gate.missingRole('audience', type, about)
  const message = `its roles do not let it receive ${about ?? type}${hint ? `; ${hint}` : ''}`
  return new FabricError('FABRIC_FORBIDDEN', message)
}
