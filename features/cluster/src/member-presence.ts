// Finds out whether agents are there now, and whether new members have caught up. It asks with the roll
// call, and with a probe that replicas of every version answer.

import { type Clock, sleep } from '@myelin/base'
import { type MemberLinks, slowLinkBytesPerMs } from '@myelin/consensus'
import type { ClusterCore } from './cluster-core.ts'
import { catchUpMs, newcomerAskMs, newcomerSilenceMs, noticeMs } from './limits.ts'
import type { RollAnswer } from './roll-frames.ts'

export interface PresenceParts {
  readonly core: ClusterCore
  readonly clock: Clock
  readonly links: MemberLinks
  /** Sends the question of the roll call. */
  ask(node: string): void
  /** How much a new member has to fetch, in bytes. */
  stateBytes(): number
  /** Throws if this agent takes no part any more. */
  requireStanding(): void
}

interface Asked {
  readonly node: string
  /** What it has to have committed. */
  readonly mark: number
  heardMs?: number
  isReady?: boolean
  /** What it has said in the roll call that rules it out. */
  obstacle?: string | undefined
  /** How often it has said that it has a second cluster in reach. */
  refusals?: number
}

const rejoin = 'there, run "myelin cluster leave" and then "myelin cluster join"'
const ambiguity =
  'it has two clusters in reach; there, run "myelin cluster leave" and "myelin cluster join --from AGENT", or call cluster.start([], { from })'
/** A member that lags may disown the inviter for a moment, so the first refusals do not count. */
const refusalsMax = 2

export class Presence {
  readonly #parts: PresenceParts
  readonly #asked = new Set<Asked>()

  constructor(parts: PresenceParts) {
    this.#parts = parts
  }

  /** A replica of this cluster has spoken. That of Raft may have said what it has committed. */
  heard(from: string, committed = 0): void {
    this.#note(from, (one) => committed >= one.mark)
  }

  refusedToJoin(from: string): void {
    for (const one of this.#asked) if (one.node === from) one.refusals = (one.refusals ?? 0) + 1
  }

  answered(from: string, answer: RollAnswer, isForeign: boolean): void {
    if (this.#asked.size === 0) return
    const { tolerates } = this.#parts.core.status
    const { awaits, standing, hasFailed } = answer
    let obstacle: string | undefined
    if (isForeign || (tolerates === 'lies' && awaits === undefined && standing === 'stranger'))
      obstacle = `it is in another cluster; ${rejoin}`
    else if (awaits !== undefined && awaits !== tolerates)
      obstacle = `it waits for a cluster that tolerates ${awaits}; ${rejoin}`
    else if (hasFailed === true) obstacle = 'its replica has stopped; see its log'
    for (const one of this.#asked) if (one.node === from) one.obstacle = obstacle
    if (awaits === tolerates) this.#note(from, () => tolerates === 'lies')
    else if (standing === 'member' && answer.isRecovering !== true)
      this.#note(from, (one) => answer.committed >= one.mark)
  }

  /** Resolves with those that have answered, as soon as they are enough or the time is over. */
  async whoIsThere(
    nodes: readonly string[],
    isEnough: (there: readonly string[]) => boolean,
    timeoutMs: number,
  ): Promise<readonly string[]> {
    const asked = nodes.map((node): Asked => ({ node, mark: 0 }))
    const there = () => asked.flatMap(({ node, isReady }) => (isReady === true ? [node] : []))
    await this.#askUntil(asked, (waitedMs) => isEnough(there()) || waitedMs > timeoutMs)
    return there()
  }

  /** Resolves with undefined when a new member is ready, or with why it is not. */
  async faultOf(node: string): Promise<string | undefined> {
    const { core, clock, links, stateBytes } = this.#parts
    const isRaft = core.status.tolerates === 'crashes'
    const one: Asked = { node, mark: isRaft ? core.status.committed : 0 }
    const startMs = clock.monotonicMs()
    let allowedMs = catchUpMs + stateBytes() / slowLinkBytesPerMs
    const faultAfter = (waitedMs: number) => {
      if (one.obstacle !== undefined) return one.obstacle
      if ((one.refusals ?? 0) > refusalsMax) return ambiguity
      if (links.isTransferring(node)) allowedMs = Math.max(allowedMs, waitedMs + catchUpMs)
      const outageMs = one.heardMs === undefined ? 0 : (links.outageMs(node) ?? 0)
      if (startMs + waitedMs - (one.heardMs ?? startMs) > newcomerSilenceMs + outageMs)
        return `it does not answer, or is in another cluster; start it, and run "myelin cluster join" there${isRaft ? '' : ' with the founders'}`
      if (waitedMs <= allowedMs) return undefined
      return `it has not caught up in ${Math.round(allowedMs / 1000)} s; check its network, and that its "myelin cluster join --from" names a member`
    }
    let fault: string | undefined
    await this.#askUntil([one], (waitedMs) => {
      // Another call may have added it meanwhile.
      if (one.isReady === true || core.status.members.voters.includes(node)) return true
      fault = faultAfter(waitedMs)
      return fault !== undefined
    })
    return fault && `${node} was not added, because ${fault}`
  }

  async #askUntil(asked: readonly Asked[], isOver: (waitedMs: number) => boolean): Promise<void> {
    const { core, clock, links, ask, requireStanding } = this.#parts
    const startMs = clock.monotonicMs()
    for (const one of asked) this.#asked.add(one)
    try {
      for (let pauseMs = newcomerAskMs / 32; !isOver(clock.monotonicMs() - startMs); ) {
        requireStanding()
        for (const { node } of asked.filter(({ isReady }) => isReady !== true)) {
          ask(node)
          core.probe(node)
        }
        await sleep(
          clock,
          asked.some(({ node }) => links.isTransferring(node)) ? noticeMs : pauseMs,
        )
        pauseMs = Math.min(2 * pauseMs, newcomerAskMs)
      }
    } finally {
      for (const one of asked) this.#asked.delete(one)
    }
  }

  #note(from: string, isReady: (asked: Asked) => boolean): void {
    if (this.#asked.size === 0) return
    for (const one of this.#asked) {
      if (one.node !== from || one.obstacle !== undefined) continue
      one.heardMs = this.#parts.clock.monotonicMs()
      one.isReady ||= isReady(one)
    }
  }
}
