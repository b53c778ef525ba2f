// Tells connected peers what this agent subscribes to. A peer learns only the topics under which it
// may publish. A new session gets the complete list, and so does one whose rights have changed;
// the others get the changes.

import { type Clock, hexEncode, withDeadline } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { subscriptionsTypeName } from '@myelin/wire'
import type { GapDetector } from './gap-detector.ts'
import { decodeOrigin, positionsVersion } from './position-codec.ts'
import { encodeSubscriptions, type SubscriptionsFrame } from './publication-codec.ts'
import { isOwnTopic, resourceOfTopic } from './topic.ts'

/** How long after a failure the list is sent to a peer again, while the session lives. */
const tellAgainMs = 1000
/** How long the peer has to confirm a frame. */
const confirmMs = 60_000

export interface SubscriptionListParts {
  readonly clock: Clock
  /** Identifies this run of the agent. */
  readonly epoch: Uint8Array
  readonly detector: Pick<GapDetector, 'confirmed' | 'withheld'>
  connections(): Connections
  /** All patterns to which this agent subscribes. */
  patterns(): readonly string[]
}

export class SubscriptionList {
  /** Resolves when the peers know the changes so far. */
  telling: Promise<void> = Promise.resolve()
  readonly #parts: SubscriptionListParts
  readonly #epoch: string
  #version = positionsVersion
  /** The patterns that the peer of a session has, or `unsure` after a failure. */
  readonly #told = new WeakMap<Link, Set<string> | 'unsure'>()
  readonly #changes = new Map<string, 'added' | 'removed'>()

  constructor(parts: SubscriptionListParts) {
    this.#parts = parts
    this.#epoch = hexEncode(parts.epoch)
  }

  /** Changes of one turn of the event loop are sent together. */
  change(pattern: string, change: 'added' | 'removed'): void {
    if (this.#changes.size === 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.telling = promise
      this.#parts.clock.defer(() => void this.#tellChanges().then(resolve))
    }
    this.#changes.set(pattern, change)
  }

  /** Sends the complete list to the sessions of one peer, or of all, that have another one. */
  review(agent?: AgentId): void {
    const all = this.#parts.patterns()
    if (all.length === 0) return
    for (const link of this.#parts.connections().links.all(agent)) void this.#tellWhole(link, all)
  }

  isListening(link: Link): boolean {
    return this.#parts.patterns().some((one) => !isOwnTopic(one) && mayKnow(link, one))
  }

  async #tellChanges(): Promise<void> {
    const frames: SubscriptionsFrame[] = []
    for (const kind of ['added', 'removed'] as const) {
      const patterns = [...this.#changes].filter((entry) => entry[1] === kind).map(([name]) => name)
      if (patterns.length === 0) continue
      this.#version += 1
      frames.push({ kind, epoch: this.#epoch, version: this.#version, patterns })
    }
    this.#changes.clear()
    const tell = (link: Link) => {
      const told = this.#told.get(link)
      if (!(told instanceof Set)) return this.#tellWhole(link, this.#parts.patterns())
      // A frame that is left empty is sent too, because the peer counts the versions.
      const own = frames.map((frame) => narrow(frame, link, told))
      return this.#tell(link, own)
    }
    await Promise.all(this.#parts.connections().links.all().map(tell))
  }

  async #tellWhole(link: Link, all: readonly string[]): Promise<void> {
    const patterns = all.filter((pattern) => mayKnow(link, pattern))
    const withheld = patterns.length < all.length ? all.filter((one) => !mayKnow(link, one)) : []
    this.#parts.detector.withheld(link.session.peer.agent, withheld, patterns)
    const told = this.#told.get(link) ?? new Set()
    const isSame = told !== 'unsure' && told.size === patterns.length
    if (isSame && patterns.every((pattern) => told.has(pattern))) return
    // A peer without any pattern does not even learn when the list changes.
    if (patterns.length === 0) this.#told.delete(link)
    else this.#told.set(link, new Set(patterns))
    const version = this.#version
    await this.#tell(link, [{ kind: 'whole', epoch: this.#epoch, version, patterns }])
  }

  async #tell(link: Link, frames: readonly SubscriptionsFrame[]): Promise<void> {
    const { session } = link
    if (!session.isOpen) return
    try {
      await Promise.all(
        frames.map(async (frame) => {
          // The peer counts the versions, so a late frame must not be cancelled.
          const bytes = encodeSubscriptions(frame)
          const answer = session.request(subscriptionsTypeName, bytes, { timeoutMs: Infinity })
          const { payload } = await withDeadline(answer, {
            clock: this.#parts.clock,
            timeoutMs: confirmMs,
            progress: () => link.transferredBytes,
            what: 'the peer',
          })
          const origin = frame.kind === 'removed' ? undefined : decodeOrigin(payload)
          if (origin) this.#parts.detector.confirmed(session.peer.agent, origin, frame.patterns)
        }),
      )
    } catch {
      // The peer reads too slowly. It gets the complete list later, so that nothing is missing.
      this.#told.set(link, 'unsure')
      this.#parts.clock.setTimer(tellAgainMs, () => {
        if (session.isOpen) void this.#tellWhole(link, this.#parts.patterns())
      })
    }
  }
}

/** Leaves the patterns that concern this peer, and notes the change in `told`. */
function narrow(frame: SubscriptionsFrame, link: Link, told: Set<string>): SubscriptionsFrame {
  if (frame.kind === 'removed')
    return { ...frame, patterns: frame.patterns.filter((pattern) => told.delete(pattern)) }
  const patterns = frame.patterns.filter((pattern) => mayKnow(link, pattern))
  for (const pattern of patterns) told.add(pattern)
  return { ...frame, patterns }
}

function mayKnow({ gate }: Link, pattern: string): boolean {
  return gate.mayBeAsked(resourceOfTopic(pattern))
}
