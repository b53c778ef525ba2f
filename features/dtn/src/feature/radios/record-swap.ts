// Agents that meet only by radio need each other's peer record to encrypt mail. A record lists
// addresses that are not meant for everyone in range, so it is encrypted to a key that the asking
// agent makes for this question.
//
//   hello: sequence of the sender's record(u64)
//   question: X-Wing key
//   record: the record, sealed with HPKE; the asking agent's id is the associated data

import { ByteReader, ByteWriter, type Random, RecentMap, utf8Encode } from '@myelin/base'
import { openHpke, sealHpke, XWingKeyPair } from '@myelin/crypto'
import { type AgentId, decodePeerRecord, type PeerRecord } from '@myelin/identity'
import type { PeerRecordStore } from '@myelin/mail'

const info = utf8Encode('myelin bitchat record 1')
/** Questions that wait for their answer. */
const questionsMax = 256

export interface RecordSwapParts {
  readonly record: () => PeerRecord
  readonly records: Pick<PeerRecordStore, 'get' | 'learn'>
  readonly random: Random
}

export class RecordSwap {
  readonly #parts: RecordSwapParts
  readonly #keys = new RecentMap<AgentId, XWingKeyPair>(questionsMax)

  constructor(parts: RecordSwapParts) {
    this.#parts = parts
  }

  hello(): Uint8Array {
    return new ByteWriter().u53(this.#parts.record().sequence).finish()
  }

  /** Returns the question for an agent whose hello tells of a newer record. */
  question(from: AgentId, hello: Uint8Array): Uint8Array | undefined {
    const { records, random } = this.#parts
    if ((records.get(from)?.sequence ?? -1) >= new ByteReader(hello).u53()) return undefined
    const generate = () => XWingKeyPair.fromSeed(random.fill(new Uint8Array(32)))
    return this.#keys.take(from, generate).publicKey
  }

  answer(from: AgentId, question: Uint8Array): Uint8Array | undefined {
    const { record, random } = this.#parts
    return sealHpke(question, record().encoded, { info, ad: utf8Encode(from), random })
  }

  /** Returns true if the answer has a new record of its sender. */
  learn(from: AgentId, answer: Uint8Array): boolean {
    const keys = this.#keys.peek(from)
    const ad = utf8Encode(this.#parts.record().agent)
    const opened = keys && openHpke(keys, answer, { info, ad })
    const record = opened && decodePeerRecord(opened)
    if (!record?.ok || record.value.agent !== from) return false
    this.#keys.delete(from)
    return this.#parts.records.learn(record.value)
  }
}
