import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  decodePbftMessage,
  decodePbftRecord,
  encodePbftMessage,
  encodePbftRecord,
  type PbftMessage,
} from '../../src/index.ts'
import { TestCluster } from './cluster.ts'

/** What a cluster says and saves that replaces its primary, catches up, takes in a member and meets a liar. */
function conversation() {
  const cluster = new TestCluster(4, { checkpointEvery: 2, window: 4, batchRequestsMax: 1 })
  const messages: PbftMessage[] = []
  let isCut = true
  cluster.deliver = (post) => {
    messages.push(post.message)
    return isCut && [post.from, post.to].includes('a') ? [] : [post]
  }
  for (let turn = 0; turn < 6; turn += 1) {
    cluster.get('b').node.propose(Uint8Array.of(turn))
    cluster.run(30)
  }
  isCut = false
  cluster.run(60)
  cluster.start('e', [])
  for (const id of ['b', 'c']) cluster.get(id).node.proposeMembers([...cluster.ids, 'e'])
  cluster.run(60)
  const vote = messages.flatMap((one) => (one.kind === 'prepare' ? [one.vote] : []))[0]
  assert.ok(vote !== undefined)
  messages.push({ kind: 'evidence', evidence: { first: vote, second: { ...vote, digest: '01' } } })
  messages.push({ kind: 'ask-batch', sequence: 3, digest: 'ff00' })
  messages.push({ kind: 'batch', sequence: 3, batch: [] })
  messages.push({ kind: 'executed', sequence: 3, batch: [] })
  return { messages, records: cluster.ids.flatMap((id) => cluster.get(id).disk) }
}

test('all messages and records survive the wire and the disk', () => {
  const { messages, records } = conversation()
  assert.equal(new Set(messages.map(({ kind }) => kind)).size, 17)
  assert.equal(new Set(records.map(({ kind }) => kind)).size, 10)
  for (const message of messages)
    assert.deepEqual(decodePbftMessage(encodePbftMessage(message)), { ok: true, value: message })
  for (const record of records)
    assert.deepEqual(decodePbftRecord(encodePbftRecord(record)), { ok: true, value: record })
})

test('bytes of others are refused without a throw', async () => {
  const samples = conversation().messages.map(encodePbftMessage)
  await fc.assert(
    fc.property(
      fc.constantFrom(...samples),
      fc.nat(),
      fc.uint8Array({ maxLength: 20 }),
      (sample, at, junk) => {
        const bytes = sample.slice()
        bytes.set(junk.subarray(0, bytes.length), at % Math.max(1, bytes.length - junk.length))
        decodePbftMessage(bytes)
        decodePbftRecord(junk)
        assert.equal(decodePbftMessage(sample.subarray(0, sample.length - 1)).ok, false)
      },
    ),
    { numRuns: 2_000 },
  )
})
