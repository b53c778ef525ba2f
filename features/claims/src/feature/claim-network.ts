// Carries what the members of a register tell each other. What is for all of them travels by the gossip of the mesh, and
// directly to those that are not in it. Each part is signed by its author, so any agent may pass it on.

import type { Clock } from '@myelin/base'
import { type DagMessage, decodeDagMessage, encodeDagMessage } from '@myelin/consensus'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Verdict } from '@myelin/overlay'
import { claimType } from './names.ts'

/** What a register uses of the mesh of its agent. */
export interface ClaimMesh {
  members(): readonly { readonly agent: AgentId; readonly state: string }[]
  publish(topic: string, payload: unknown, type: string): Promise<number>
  subscribe(
    topic: string,
    handler: () => void,
    options: { validate(message: { from: AgentId; payload: unknown }): Verdict; serves: false },
  ): Disposable
}

export interface ClaimsCore {
  readonly mesh: ClaimMesh | undefined
}

export interface ClaimNetworkParts {
  readonly agent: Pick<Agent, 'id' | 'send' | 'handle'>
  /** The mesh, if the agent is in one by now. */
  mesh(): ClaimMesh | undefined
  readonly members: readonly AgentId[]
  readonly clock: Clock
  /** The name of the register. */
  readonly name: string
  /** Returns why a message was refused, or undefined. */
  take(from: AgentId, message: DagMessage): string | undefined
}

/** Honest peers do not pass on messages with these faults, since they check them first. */
const isForged: ReadonlySet<string> = new Set([
  'dag_signature_invalid',
  'dag_certificate_invalid',
  'dag_evidence_invalid',
  'dag_malformed',
  'dag_kind_unknown',
])

/** A member that leaves a question unanswered for this long, in ms, counts as unreachable. */
const silenceMs = 5000
/** How long the members get to find each other after a start, in ms. */
const startGraceMs = 10_000

export class ClaimNetwork implements Disposable {
  readonly #parts: ClaimNetworkParts
  readonly #topic: string
  readonly #open = new DisposableStack()
  /** From when on each member is overdue that was asked for news and has said nothing since. */
  readonly #dueMs = new Map<string, number>()
  readonly #heard = new Set<string>()
  #isSubscribed = false

  constructor(parts: ClaimNetworkParts) {
    this.#parts = parts
    this.#topic = `claims/${parts.name}`
    this.#open.use(
      parts.agent.handle<Uint8Array>(claimType, ({ from, payload }) => {
        this.#take(from, payload)
      }),
    )
    this.#subscribe()
  }

  send(message: DagMessage, to: string | undefined): void {
    const bytes = encodeDagMessage(message)
    if (message.kind === 'ask-news' && to !== undefined && !this.#dueMs.has(to)) {
      const waitMs = this.#heard.has(to) ? silenceMs : startGraceMs
      this.#dueMs.set(to, this.#parts.clock.monotonicMs() + waitMs)
    }
    if (to === undefined) this.#spread(bytes)
    else this.#sendTo(to, bytes)
  }

  get unreachable(): readonly AgentId[] {
    const nowMs = this.#parts.clock.monotonicMs()
    return this.#parts.members.filter((member) => (this.#dueMs.get(member) ?? nowMs) < nowMs)
  }

  /** The other members that have said nothing since the start. */
  get unheard(): readonly AgentId[] {
    const { agent, members } = this.#parts
    return members.filter((member) => member !== agent.id && !this.#heard.has(member))
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
  }

  #spread(bytes: Uint8Array): void {
    this.#subscribe()
    const { agent, members } = this.#parts
    const mesh = this.#parts.mesh()
    const inMesh = new Set(
      mesh?.members().flatMap((member) => (member.state === 'alive' ? [member.agent] : [])),
    )
    const others = members.filter((member) => member !== agent.id)
    const apart = others.filter((member) => !inMesh.has(member))
    for (const member of apart) this.#sendTo(member, bytes)
    if (mesh === undefined || apart.length === others.length) return
    const near = others.filter((member) => inMesh.has(member))
    const sendToAll = () => {
      for (const member of near) this.#sendTo(member, bytes)
    }
    // Right after the start, the mesh may not know yet who subscribes.
    mesh
      .publish(this.#topic, bytes, claimType)
      .then((reached) => reached > 0 || sendToAll())
      .catch(sendToAll)
  }

  /** What gets lost is sent again by the protocol itself. */
  #sendTo(to: string, bytes: Uint8Array): void {
    this.#parts.agent.send(to, claimType, bytes, { priority: 'high' }).catch(() => {})
  }

  #subscribe(): void {
    const mesh = this.#parts.mesh()
    if (this.#isSubscribed || mesh === undefined) return
    this.#isSubscribed = true
    const validate = ({ from, payload }: { from: AgentId; payload: unknown }): Verdict => {
      const fault = this.#take(from, payload)
      if (fault === undefined) return 'accept'
      return isForged.has(fault) ? 'reject' : 'ignore'
    }
    // The message has been taken when it was validated.
    this.#open.use(mesh.subscribe(this.#topic, () => {}, { validate, serves: false }))
  }

  #take(from: AgentId, payload: unknown): string | undefined {
    if (!this.#parts.members.includes(from)) return 'dag_author_unknown'
    // A publisher chooses the message type, so the payload can be anything.
    if (!(payload instanceof Uint8Array)) return 'dag_malformed'
    // The payload's memory belongs to the session.
    const decoded = decodeDagMessage(payload.slice())
    if (decoded.ok && decoded.value.kind === 'news') {
      this.#dueMs.delete(from)
      this.#heard.add(from)
    }
    return decoded.ok ? this.#parts.take(from, decoded.value) : decoded.fault
  }
}
