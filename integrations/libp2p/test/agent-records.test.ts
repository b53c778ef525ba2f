import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom as random } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { agentRecordKey, decodeAgentRecord, recordRules } from '../src/agent-records.ts'

const clock = new VirtualClock()
const keys = AgentKeys.generate(random)
const key = agentRecordKey(keys.agent)
const { publicKey: staticKey } = keys.staticKey
const nowMs = clock.wallMs()
const write = (sequence: number, lifetimeMs = 1000) =>
  createPeerRecord(keys, { sequence, nowMs, lifetimeMs, staticKey }).encoded

test('a node keeps a record for as long as it holds, under the id of its agent alone', () => {
  const record = write(1)
  const faultOf = (under: Uint8Array, value: Uint8Array, atMs = nowMs) => {
    const decoded = decodeAgentRecord(under, value, atMs)
    return decoded.ok ? undefined : decoded.fault
  }
  assert.equal(faultOf(key, record), undefined)
  assert.equal(faultOf(agentRecordKey(AgentKeys.generate(random).agent), record), 'record_key')
  assert.equal(faultOf(key, record, nowMs + 1000), 'record_expired')
  const forged = record.with(60, (record[60] as number) ^ 1)
  assert.equal(faultOf(key, forged), 'record_signature')
  assert.equal(faultOf(key, new Uint8Array(0)), 'record_truncated')
  assert.throws(() => recordRules(clock).validators.myelin(key, forged), /record_signature/)
})

test('of several records the newest good one counts', () => {
  const { myelin: select } = recordRules(clock).selectors
  const forged = write(9).map((byte, at) => (at === 60 ? byte ^ 1 : byte))
  assert.equal(select(key, [write(1), write(3), forged, write(2)]), 1)
})
