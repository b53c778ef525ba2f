// Stores signed peer records of agents in the DHT, under `/myelin/<agent id>`. Each node verifies a
// record before it stores it, so no agent can publish a record for another one or bring back an old
// one.

import { type Clock, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import {
  type AgentId,
  checkPeerRecordTime,
  decodePeerRecord,
  type PeerRecord,
  type PeerRecordFault,
} from '@myelin/identity'
import { Libp2pError } from './errors.ts'
import { clockSkewMs } from './limits.ts'

const namespace = 'myelin'

export function agentRecordKey(agent: AgentId): Uint8Array {
  return utf8Encode(`/${namespace}/${agent}`)
}

/**
 * Decodes the record that was found under `key`, and verifies its signature, its time and its
 * owner.
 */
export function decodeAgentRecord(
  key: Uint8Array,
  value: Uint8Array,
  nowMs: number,
): Result<PeerRecord, PeerRecordFault | 'record_key'> {
  const record = decodePeerRecord(value)
  if (!record.ok) return record
  if (utf8Decode(key) !== `/${namespace}/${record.value.agent}`) return err('record_key')
  const fault = checkPeerRecordTime(record.value, nowMs, clockSkewMs)
  return fault === undefined ? ok(record.value) : err(fault)
}

/**
 * The rules that the DHT applies to records: whether one is valid, and which of several is the
 * newest.
 */
export function recordRules(clock: Clock) {
  const validate = (key: Uint8Array, value: Uint8Array) => {
    const decoded = decodeAgentRecord(key, value, clock.wallMs())
    if (decoded.ok) return
    const message = `a record from the DHT is not valid: ${decoded.fault}`
    throw new Libp2pError('LIBP2P_PROTOCOL', message, { kind: 'protocol' })
  }
  const select = (key: Uint8Array, values: readonly Uint8Array[]) => {
    const sequences = values.map((value) => {
      const decoded = decodeAgentRecord(key, value, clock.wallMs())
      return decoded.ok ? decoded.value.sequence : -1
    })
    return sequences.indexOf(Math.max(...sequences))
  }
  return { validators: { [namespace]: validate }, selectors: { [namespace]: select } }
}
