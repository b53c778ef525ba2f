import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultRules, explainPolicy, readPolicyDocument } from '@myelin/guard'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

const document = {
  roles: {
    sensor: {
      sends: ['status-update', 'reading-*'],
      receives: ['ping'],
      rates: { messagesPerSecond: 5, bytesPerDay: 1_000_000 },
    },
    trainer: {
      sends: ['forward-data', 'neural-update', 'backward-data'],
      capabilities: ['forward-propagation'],
      resources: ['model/digits*'],
      lends: true,
    },
  },
  requires: { 'reading-secret': ['correlation-analysis'] },
  rates: { peer: { messagesPerSecond: 100 }, types: { 'neural-update': { messagesPerSecond: 1 } } },
  networks: { deny: ['192.0.2.0/24'] },
  response: { onAlarm: { critical: 'quarantine' }, durationsMs: { block: 60_000 } },
}

function rules() {
  const read = readPolicyDocument(document, defaultRules)
  assert.ok(read.ok)
  return read.value
}

test('a document replaces the sections it has, and leaves the others as they are', () => {
  const { policy, requires, rates, networks, response } = rules()
  assert.deepEqual(Object.keys(policy), ['sensor', 'trainer'])
  assert.deepEqual(policy.trainer?.receives, [])
  assert.deepEqual(requires, { 'reading-secret': 0x10 })
  assert.deepEqual(rates, { messagesPerSecond: 100 })
  assert.deepEqual(networks, { allow: [], deny: ['192.0.2.0/24'] })
  assert.equal(response.onAlarm.critical, 'quarantine')
  assert.equal(response.onAlarm.high, 'limit')
  assert.deepEqual(response.durationsMs, { limit: 60_000, quarantine: 300_000, block: 60_000 })
  const empty = readPolicyDocument(null, defaultRules)
  assert.deepEqual(empty, { ok: true, value: defaultRules })
})

test('all faults of a document are told at once, each with its place and its mend', () => {
  const read = readPolicyDocument(
    {
      roles: {
        sensor: { sends: ['No Type'], capabilities: ['telepathy'], colour: 1 },
        'Bad Role': {},
      },
      rates: { peer: { messagesPerSecond: 0 }, types: [] },
      networks: { deny: ['192.0.2.7/24'], allow: 'all' },
      response: { onAlarm: { critical: 'revoke' }, onEvidence: 1n },
      rolls: {},
    },
    defaultRules,
  )
  assert.ok(!read.ok)
  assert.deepEqual(
    read.faults.map(({ path }) => path),
    [
      'roles.sensor.sends',
      'roles.sensor.capabilities',
      'roles.sensor.colour',
      'roles."Bad Role"',
      'rates.peer.messagesPerSecond',
      'rates.types',
      'networks.deny',
      'networks.allow',
      'response.onAlarm.critical',
      'response.onEvidence',
      'rolls',
    ],
  )
  assert.match(read.faults[8]?.expected ?? '', /log, alert, limit, quarantine, block$/)
})

test('no document makes the reader throw', async () => {
  await fc.assert(
    fc.property(fc.anything({ withBigInt: true, withDate: true }), (value) => {
      for (const section of [
        value,
        { roles: value },
        { rates: { types: value } },
        { networks: value },
      ])
        readPolicyDocument(section, defaultRules)
    }),
  )
})

test('a decision is explained as it is made', () => {
  verifies('R071', 'R072')
  const explain = (question: Omit<Parameters<typeof explainPolicy>[1], 'direction'>) =>
    explainPolicy(rules(), { direction: 'sends', ...question })
  const roles = ['trainer']
  assert.equal(explain({ roles, type: 'forward-data' }).verdict, 'allowed')
  const lacking = explain({ roles, type: 'backward-data' })
  assert.equal(lacking.verdict, 'incapable')
  assert.equal(lacking.reasons.at(-1), 'The peer lacks backpropagation.')
  assert.equal(explain({ roles, type: 'forward-data', ceiling: 0x02 }).verdict, 'incapable')
  assert.equal(explain({ roles, type: 'echo' }).verdict, 'forbidden')
  assert.equal(
    explain({ roles, type: 'neural-update', resource: 'model/digits' }).verdict,
    'allowed',
  )
  assert.equal(
    explain({ roles, type: 'neural-update', resource: 'model/cats' }).verdict,
    'forbidden',
  )
  assert.match(explain({ roles: ['ghost'], type: 'echo' }).reasons[0] ?? '', /no role ghost/)
})
