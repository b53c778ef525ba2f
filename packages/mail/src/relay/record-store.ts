// The newest known peer record of each agent. Mail for an agent that is away is encrypted to the
// key in its record. A record is signed by its agent, so any peer may bring it. An old record never
// replaces a newer one.

import { base64urlDecode, base64urlEncode, type Clock } from '@myelin/base'
import { anyPeer, type PeerRoom, peerToDrop } from '@myelin/connections'
import {
  type AgentId,
  checkPeerRecordTime,
  decodePeerRecord,
  type PeerRecord,
} from '@myelin/identity'
import type { MailStore } from '../mailbox/ports.ts'
import { recordsKeptMax } from './limits.ts'

const prefix = 'record/'
/** How far ahead of this agent's clock a new record may be, in ms: a day, as for sealed mail. */
const earlyMsMax = 86_400_000

/** Stores the newest peer record of each agent. */
export class PeerRecordStore {
  readonly #store: Pick<MailStore, 'note' | 'notes'>
  readonly #clock: Clock
  readonly #accepts: (record: PeerRecord) => boolean
  readonly #records = new Map<AgentId, PeerRecord>()
  #room = anyPeer

  /** `accepts` can refuse records whose signature is not enough. */
  constructor(
    store: Pick<MailStore, 'note' | 'notes'>,
    clock: Clock,
    accepts: (record: PeerRecord) => boolean = () => true,
  ) {
    this.#accepts = accepts
    this.#store = store
    this.#clock = clock
    for (const [key, text] of store.notes(prefix)) {
      const record = decodePeerRecord(base64urlDecode(text) ?? new Uint8Array(0))
      if (record.ok && this.#isValid(record.value))
        this.#records.set(record.value.agent, record.value)
      else this.#note(key, undefined)
    }
  }

  /** Sets which records make room when the book is full. @internal */
  spare(room: PeerRoom): void {
    this.#room = room
  }

  /** Returns undefined if no valid record is known. */
  get(agent: AgentId): PeerRecord | undefined {
    const record = this.#records.get(agent)
    return record !== undefined && this.#isValid(record) ? record : undefined
  }

  /** Returns false if the record is not valid, or not newer than the known one. */
  learn(record: PeerRecord): boolean {
    const { agent, sequence, encoded } = record
    const known = this.#records.get(agent)
    const isOlder = known !== undefined && known.sequence >= sequence && this.#accepts(known)
    const isTimely = checkPeerRecordTime(record, this.#clock.wallMs(), earlyMsMax) === undefined
    if (isOlder || !isTimely || !this.#accepts(record)) return false
    this.#records.delete(agent)
    const oldest = known ? undefined : peerToDrop(this.#records, recordsKeptMax, this.#room)
    if (oldest !== undefined) {
      this.#records.delete(oldest)
      this.#note(`${prefix}${oldest}`, undefined)
    }
    this.#records.set(agent, record)
    this.#note(`${prefix}${agent}`, base64urlEncode(encoded))
    return true
  }

  /** A failed store reports this itself, and the record can be fetched again. */
  #note(key: string, value: string | undefined): void {
    try {
      this.#store.note(key, value)
    } catch {
      // See above.
    }
  }

  /** A known record stays valid when this agent's clock is set back. */
  #isValid(record: PeerRecord): boolean {
    return this.#clock.wallMs() < record.expiresMs
  }
}
