// Tells connected peers the record of this agent when its address has a new key. Otherwise they would learn it only in
// their next handshake, for which the old key may no longer work.
//
// request = the signed record of its sender; the answer is empty, and comes when the record is stored

import { describeError, emptyBytes } from '@myelin/base'
import type { Received } from '@myelin/fabric'
import { type FeatureHost, peerFault } from '@myelin/feature'
import {
  type AgentId,
  checkPeerRecordTime,
  decodePeerRecord,
  type PeerRecord,
} from '@myelin/identity'
import { parseSiteAddress } from '@myelin/transport/site-address'
import { recordType } from './names.ts'

const answerMs = 5000
const skewMs = 300_000
/** A handshake that began before the change still shows the old record. */
const lateMs = 60_000

export interface RecordCore {
  /** Resolves with the record of this agent when it has the present addresses. */
  renewRecord(): Promise<PeerRecord>
  readonly mesh: { announce(): void } | undefined
  /** Stores what is known of a trusted peer in the home. */
  rememberPeer(peer: AgentId): Promise<void>
}

export class RecordNews implements Disposable {
  readonly #host: FeatureHost<object, RecordCore>
  #watching: Disposable | undefined

  constructor(host: FeatureHost<object, RecordCore>) {
    this.#host = host
    host.handle<Uint8Array>(recordType, (message) => this.#take(message))
  }

  /** Resolves when all peers have answered or failed to. */
  async spread(isOldValid: boolean): Promise<void> {
    const { fabric, clock, core } = this.#host
    const untilMs = clock.monotonicMs() + lateMs
    this.#watching?.[Symbol.dispose]()
    this.#watching = fabric.watchPeers((event) => {
      if (clock.monotonicMs() > untilMs) this[Symbol.dispose]()
      else if (event.kind === 'connected') void this.#tell(event.peer.agent)
    })
    await core.renewRecord().catch(() => {})
    core.mesh?.announce()
    const telling = fabric.peers().map(async ({ agent }) => {
      if ((await this.#tell(agent)) || !isOldValid) return
      // An agent of version 0.1 reads the record when it calls again, which it has to do while the old key works.
      for (const session of fabric.sessionsWith(agent))
        if (session.transport === 'htx' && !session.isInitiator)
          void session.close('SESSION_GOING_AWAY', 'the address has changed')
    })
    await Promise.all(telling)
  }

  [Symbol.dispose](): void {
    this.#watching?.[Symbol.dispose]()
    this.#watching = undefined
  }

  async #tell(peer: AgentId): Promise<boolean> {
    const { fabric, core, logger } = this.#host
    if (fabric.hiding.routeTo(peer) === 'dark') return true
    try {
      const { encoded } = await core.renewRecord()
      await fabric.request(peer, recordType, encoded, { stallMs: answerMs })
      return true
    } catch (error) {
      logger.log('info', 'htx-peer-not-told', { peer, reason: describeError(error) })
      return false
    }
  }

  async #take({ from, payload }: Received<Uint8Array>): Promise<Uint8Array> {
    const { fabric, core, clock } = this.#host
    const decoded = decodePeerRecord(payload.slice())
    if (!decoded.ok || decoded.value.agent !== from)
      throw peerFault('this is not the record of its sender')
    const record = decoded.value
    if (checkPeerRecordTime(record, clock.wallMs(), skewMs) !== undefined)
      throw peerFault('the record is not valid at this time')
    if (record.sequence < (fabric.known(from)?.sequence ?? 0)) return emptyBytes
    const addresses = record.addresses.filter((one) => parseSiteAddress(one) !== undefined)
    fabric.learn({ agent: from, addresses, staticKey: record.staticKey, record })
    await core.rememberPeer(from)
    return emptyBytes
  }
}
