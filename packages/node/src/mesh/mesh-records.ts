// Gets peer records on request. Members announce only the number of their newest record. The record
// itself contains the static key and the keys for encrypted mail, and is a thousand bytes longer
// than what all members have to know. It is signed by its agent, so any member may pass it on.

import { emptyBytes, ok } from '@myelin/base'
import {
  type AgentId,
  agentIdOf,
  decodePeerRecord,
  type PeerRecord,
  publicKeyOf,
} from '@myelin/identity'
import type { Membership } from '@myelin/mesh'
import { isDarkPeer } from '@myelin/transport/hidden-address'
import type { AgentCore } from '../core.ts'

const typeName = 'mesh-record'
const answerMs = 5_000
/** Number of members that are asked, the agent itself first. */
const askedMax = 4

export interface MeshRecordsParts {
  readonly agent: AgentCore
  readonly membership: Membership
  canCall(agent: AgentId): boolean
}

export class MeshRecords implements Disposable {
  readonly #agent: AgentCore
  readonly #membership: Membership
  readonly #canCall: (agent: AgentId) => boolean
  readonly #handling: Disposable

  constructor({ agent, membership, canCall }: MeshRecordsParts) {
    this.#agent = agent
    this.#membership = membership
    this.#canCall = canCall
    agent.fabric.types.register<Uint8Array>({
      name: typeName,
      encode: (bytes) => bytes,
      decode: ok,
    })
    this.#handling = agent.fabric.handle(typeName, ({ payload }: { payload: Uint8Array }) =>
      payload.length === 32
        ? (this.#shared(agentIdOf(payload))?.encoded ?? emptyBytes)
        : emptyBytes,
    )
  }

  /** Returns the newest record of a member, from the member itself or from others. Undefined if none has it. */
  async get(id: AgentId): Promise<PeerRecord | undefined> {
    const agent = this.#agent
    const newest = this.#membership.member(id)?.recordSequence ?? 0
    let best = this.#known(id)
    const others = this.#membership.neighbours().filter((other) => other !== id)
    const asked = this.#canCall(id) ? [id, ...others] : others
    for (const peer of asked.slice(0, askedMax)) {
      if (best !== undefined && best.sequence >= newest) break
      const found = await this.#ask(peer, id)
      if (found === undefined || found.sequence <= (best?.sequence ?? 0)) continue
      best = found
      const { staticKey, addresses } = found
      agent.fabric.learn({ agent: id, addresses, staticKey, record: found, heardFrom: peer })
    }
    return best
  }

  [Symbol.dispose](): void {
    this.#handling[Symbol.dispose]()
  }

  /** The record of a dark domain would tell the asker that this agent has called it. */
  #shared(id: AgentId): PeerRecord | undefined {
    return isDarkPeer(this.#agent.fabric, id) ? undefined : this.#known(id)
  }

  #known(id: AgentId): PeerRecord | undefined {
    return id === this.#agent.fabric.id
      ? this.#agent.record()
      : this.#agent.fabric.known(id)?.record
  }

  async #ask(peer: AgentId, id: AgentId): Promise<PeerRecord | undefined> {
    try {
      const question = publicKeyOf(id)
      const answer = await this.#agent.fabric.request(peer, typeName, question, {
        stallMs: answerMs,
      })
      const record = decodePeerRecord(answer.payload as Uint8Array)
      return record.ok && record.value.agent === id ? record.value : undefined
    } catch {
      return undefined
    }
  }
}
