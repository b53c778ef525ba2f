// Gets peer records on request. Members announce only the number of their newest record. The record
// itself contains the static key and the keys for encrypted mail, and is a thousand bytes longer
// than what all members have to know. It is signed by its agent, so any member may pass it on.

import { answerAbout, type Fetching } from '@myelin/admission'
import { registerBytes } from '@myelin/feature'
import { type AgentId, decodePeerRecord, type PeerRecord, publicKeyOf } from '@myelin/identity'
import type { Membership } from '@myelin/overlay'
import type { MeshHost } from './mesh-host.ts'
import type { PaperSources } from './paper-sources.ts'

const typeName = 'mesh-record'
const answerMs = 5_000

export interface MeshRecordsParts {
  readonly agent: MeshHost
  readonly membership: Pick<Membership, 'member'>
  readonly sources: PaperSources
  readonly fetching: Fetching
}

export class MeshRecords implements Disposable {
  readonly #parts: MeshRecordsParts
  readonly #agent: MeshHost
  readonly #handling: Disposable

  constructor(parts: MeshRecordsParts) {
    const { agent } = parts
    this.#parts = parts
    this.#agent = agent
    registerBytes(agent.fabric, typeName)
    this.#handling = agent.fabric.handle(typeName, ({ payload }: { payload: Uint8Array }) =>
      answerAbout(payload, parts.fetching, (id) => this.#shared(id)?.encoded),
    )
  }

  /** Returns the newest record of a member, from the member itself or from others. Undefined if none has it. */
  async get(id: AgentId, forwarder?: AgentId): Promise<PeerRecord | undefined> {
    const agent = this.#agent
    const { membership, sources } = this.#parts
    // A bounded view does not know the number of the newest record, so it takes the first answer.
    let newest = membership.member(id)?.recordSequence ?? (sources.isBounded ? Infinity : 0)
    let best = this.#known(id)
    if (this.#isDark(id)) return best
    const asked = sources.of(id, forwarder)
    while (best === undefined || best.sequence < newest) {
      const { value: peer } = asked.next()
      if (peer === undefined) break
      const found = await this.#ask(peer, id)
      if (found !== undefined && newest === Infinity) newest = 0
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
    return this.#isDark(id) ? undefined : this.#known(id)
  }

  #isDark(id: AgentId): boolean {
    return this.#agent.fabric.hiding.routeTo(id) === 'dark'
  }

  #known(id: AgentId): PeerRecord | undefined {
    return id === this.#agent.fabric.id
      ? this.#agent.security.record()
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
