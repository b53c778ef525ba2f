// Decisions by gossip, for which no cluster is needed. The proposer asks all agents that it can
// reach and counts the votes that come back in time. Only the proposer learns the outcome, and
// messages may get lost: another agent that asks the same may get another answer.

import { type Clock, hexEncode, type Random, sleep } from '@myelin/base'
import type { StoredDecision } from '@myelin/consensus'
import type { Agent, Received } from '@myelin/fabric'
import type { FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type CastVote, type Proposal, proposalType, voteType } from '../message-types.ts'

/** What decisions use of the mesh of their agent. */
export interface DecisionMesh {
  members(): readonly { readonly agent: AgentId; readonly state: string }[]
  broadcast(type: string, payload: unknown): Promise<number>
}

export interface GossipDecisionsParts {
  readonly agent: Pick<Agent, 'id' | 'send' | 'request' | 'peers'>
  readonly handle: FeatureHost['handle']
  /** The mesh, if the agent is in one by now. */
  mesh(): DecisionMesh | undefined
  /** Called for each decision on which this agent can vote. */
  opened(id: string, decision: StoredDecision): void
  readonly clock: Clock
  readonly random: Random
}

const openMax = 256
/** One agent cannot crowd out the proposals of others. */
const openOfAgentMax = 16

type Cast = (by: AgentId, isFor: boolean) => boolean

export class GossipDecisions implements Disposable {
  readonly #parts: GossipDecisionsParts
  /** Decisions on which this agent can still vote, its own among them. */
  readonly #open = new Map<string, StoredDecision>()
  /** The votes that this agent counts. */
  readonly #counts = new Map<string, Cast>()
  #isClosed = false

  constructor(parts: GossipDecisionsParts) {
    this.#parts = parts
    parts.handle<Proposal>(proposalType.name, (received) => this.#take(received))
    parts.handle<CastVote>(voteType.name, ({ payload: { id, isFor }, from }) => {
      const isCounted = !this.#isClosed && (this.#counts.get(id)?.(from, isFor) ?? false)
      return { id, isFor, isCounted }
    })
  }

  /** Decisions on which this agent can vote, by their ids. */
  get open(): ReadonlyMap<string, StoredDecision> {
    const nowMs = this.#parts.clock.wallMs()
    for (const [id, { untilMs }] of this.#open) if (untilMs <= nowMs) this.#open.delete(id)
    return this.#open
  }

  /**
   * Resolves when a majority of all agents that were asked is for the proposal, or cannot be any
   * more. After `timeoutMs`, the majority of those that have voted decides.
   */
  async propose(topic: string, value: Uint8Array, timeoutMs: number): Promise<StoredDecision> {
    const { castVote, countOut, countVotes } = await import('@myelin/consensus')
    const { agent, mesh, clock, random } = this.#parts
    const id = hexEncode(random.fill(new Uint8Array(8)))
    const proposal = { id, topic, value, forMs: timeoutMs }
    // A proposal that others would refuse fails here.
    proposalType.encode(proposal)
    const { members, peers } = this.#audience()
    const voters = [agent.id, ...members, ...peers]
    const untilMs = clock.wallMs() + timeoutMs
    let decision: StoredDecision = {
      by: agent.id,
      topic,
      value,
      voters,
      votes: {},
      untilMs,
      outcome: 'open',
    }
    const decided = new AbortController()
    const take = (counted: StoredDecision | undefined) => {
      if (counted === undefined) return false
      decision = counted
      if (counted.outcome !== 'open') decided.abort()
      return true
    }
    this.#counts.set(id, (by, isFor) => take(castVote(decision, by, isFor)))
    if (members.length > 0)
      mesh()
        ?.broadcast(proposalType.name, proposal)
        .catch(() => {})
    for (const peer of peers)
      agent.send(peer, proposalType.name, proposal).catch(() => {
        const asked = decision.voters.filter((voter) => voter !== peer)
        take(countOut({ ...decision, voters: asked }))
      })
    this.#admit(id, decision)
    await sleep(clock, timeoutMs, decided.signal).catch(() => {})
    this.#counts.delete(id)
    this.#open.delete(id)
    if (decision.outcome !== 'open') return decision
    const isAccepted = countVotes(decision.votes, true) > countVotes(decision.votes, false)
    return { ...decision, outcome: isAccepted ? 'accepted' : 'rejected' }
  }

  /**
   * Resolves to false if the vote does not count, or if the id belongs to another proposal than
   * `judged` by now. Rejects if the proposer cannot be reached.
   */
  async vote(id: string, isFor: boolean, judged?: StoredDecision): Promise<boolean> {
    const { agent } = this.#parts
    const decision = this.open.get(id)
    if (decision === undefined || decision !== (judged ?? decision)) return false
    const own = this.#counts.get(id)
    const isCounted =
      own === undefined
        ? await agent
            .request(decision.by, voteType.name, { id, isFor })
            .then(({ payload }) => (payload as CastVote).isCounted === true)
        : own(agent.id, isFor)
    this.#open.delete(id)
    return isCounted
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
  }

  /** Those that a broadcast in the mesh reaches, and the other peers with a session. */
  #audience(): { readonly members: AgentId[]; readonly peers: AgentId[] } {
    const present = new Set(['alive', 'suspect'])
    const members = (this.#parts.mesh()?.members() ?? [])
      .filter(({ state }) => present.has(state))
      .map(({ agent }) => agent)
    const peers = this.#parts.agent.peers().map(({ agent }) => agent)
    return { members, peers: peers.filter((peer) => !members.includes(peer)) }
  }

  #take({ payload, from }: Received<Proposal>): void {
    if (this.#isClosed) return
    const { id, topic, value, forMs } = payload
    const untilMs = this.#parts.clock.wallMs() + forMs
    const voters = [this.#parts.agent.id]
    const opened = [...this.open.values()]
    const ofAgent = opened.filter(({ by }) => by === from).length
    if (this.#open.has(id) || ofAgent >= openOfAgentMax || opened.length >= openMax) return
    this.#admit(id, { by: from, topic, value, voters, votes: {}, untilMs, outcome: 'open' })
  }

  #admit(id: string, decision: StoredDecision): void {
    this.#open.set(id, decision)
    this.#parts.opened(id, decision)
  }
}
