import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  type DagMessage,
  decodeDagMessage,
  decodeDagRecord,
  encodeDagMessage,
} from '../../src/index.ts'
import { TestSwarm } from './swarm.ts'

const kinds: readonly DagMessage['kind'][] = [
  ...['vertex', 'vote', 'proof', 'decided', 'evidence', 'ask', 'ask-news', 'news'],
  ...['poll', 'answer', 'ask-place'],
] as const

/** What members say and save who disagree, ask each other and find a liar. */
function conversation() {
  const swarm = new TestSwarm(5, { sampledFrom: 100, newsTicks: 3 })
  for (const id of swarm.ids) swarm.claim(id, 'x')
  swarm.carries = ({ to, message }) =>
    to !== 'e' && !(message.kind === 'vote' && message.vote.kind === 'commit')
  swarm.run(60)
  swarm.carries = () => true
  swarm.run(30)
  const messages: DagMessage[] = swarm.posts.map(({ message }) => message)
  const vertex = messages.find((one) => one.kind === 'vertex')?.vertex
  const vote = messages.find((one) => one.kind === 'vote')?.vote
  const decided = swarm.get('a').decided('name/x')
  assert.ok(vertex !== undefined && vote !== undefined && decided !== undefined)
  messages.push(
    { kind: 'evidence', evidence: { kind: 'vertices', first: vertex, second: vertex } },
    { kind: 'evidence', evidence: { kind: 'votes', first: vote, second: vote } },
    { kind: 'decided', decided },
    { kind: 'ask', id: 'ff00' },
    { kind: 'ask-place', key: 'name/x', version: 1 },
    { kind: 'poll', key: 'name/x', version: 1, number: 7, vertex: 'ff' },
    { kind: 'answer', key: 'name/x', version: 1, number: 7, vertex: '' },
  )
  const records = swarm.ids.flatMap((id) => [...swarm.get(id).records()])
  return { messages, records: [...records, ...(swarm.disks.get('a') ?? [])] }
}

test('all messages and records survive the wire and the disk', () => {
  const { messages, records } = conversation()
  assert.deepEqual([...new Set(messages.map(({ kind }) => kind))].sort(), [...kinds].sort())
  assert.deepEqual(
    new Set(records.map(({ kind }) => kind)),
    new Set(['sequence', 'vertex', 'vote', 'proof', 'decided']),
  )
  for (const message of messages)
    assert.deepEqual(decodeDagMessage(encodeDagMessage(message)), { ok: true, value: message })
  for (const record of records)
    assert.deepEqual(decodeDagRecord(encodeDagMessage(record)), { ok: true, value: record })
})

test('bytes of others are refused without a throw', async () => {
  const samples = conversation().messages.slice(-200).map(encodeDagMessage)
  await fc.assert(
    fc.property(
      fc.constantFrom(...samples),
      fc.nat(),
      fc.uint8Array({ maxLength: 20 }),
      (sample, at, junk) => {
        const bytes = sample.slice()
        bytes.set(junk.subarray(0, bytes.length), at % Math.max(1, bytes.length - junk.length))
        decodeDagMessage(bytes)
        decodeDagRecord(junk)
        assert.equal(decodeDagMessage(sample.subarray(0, sample.length - 1)).ok, false)
      },
    ),
    { numRuns: 1_000 },
  )
})
