// Servers that restart or lie, and callers that send too much or nonsense.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { FabricError } from '@myelin/fabric'
import { lineModel, modelOf } from '@myelin/fixtures/learning/inference-models'
import { ask, clientOf, serverOf } from '@myelin/fixtures/learning/inference-pair'
import { VirtualClock } from '@myelin/testkit'
import { HeldClients } from '../src/held-clients.ts'
import {
  type ClientRequest,
  decodeAnswer,
  decodeRequest,
  encodeAnswer,
  encodeRequest,
} from '../src/protocol.ts'
import { ModelServer } from '../src/server.ts'
import type { CkksThread } from '../src/thread.ts'

const slow = { tags: ['slow'] }
const row = { x0: 2, x1: 0.5 }

/** Its timers fire at once, and move its time. */
function hurried(): Clock {
  let nowMs = 0
  return {
    defer: (work) => systemClock.defer(work),
    wallMs: () => nowMs,
    monotonicMs: () => nowMs,
    setTimer: (delayMs, fire) => {
      nowMs += delayMs
      return systemClock.setTimer(0, fire)
    },
  }
}

/** What an honest client sends. */
async function recorded(
  server: ModelServer,
): Promise<{ key: ClientRequest; query: ClientRequest }> {
  const sent: ClientRequest[] = []
  await using client = await clientOf((bytes) => {
    sent.push(decodeRequest(bytes) as ClientRequest)
    return server.answer('ann', bytes)
  })
  assert.deepEqual(await ask(client, [row]), [6])
  return { key: sent[1]!, query: sent[2]! }
}

async function statusOf(server: ModelServer, peer: string, request: ClientRequest) {
  return decodeAnswer(await server.answer(peer, encodeRequest(request))).status
}

test('a client goes on when its server restarts, but not with another model', slow, async () => {
  let server = await serverOf(lineModel)
  const troubles: Error[] = []
  await using client = await clientOf(async (bytes) => {
    if (troubles.length > 0) throw troubles.pop()
    return await server.answer('ann', bytes)
  }, hurried())
  assert.deepEqual(await ask(client, [row]), [6])
  await server[Symbol.asyncDispose]()
  server = await serverOf(lineModel)
  troubles.push(
    new FabricError('FABRIC_TYPE_UNKNOWN', ''),
    new FabricError('FABRIC_UNREACHABLE', '', { kind: 'recoverable' }),
  )
  assert.deepEqual(await Promise.all([ask(client, [row]), ask(client, [{ x0: 0, x1: 1 }])]), [
    [6],
    [-1],
  ])
  troubles.push(new FabricError('FABRIC_INCAPABLE', '', { kind: 'recoverable' }))
  await assert.rejects(ask(client, [row]), { code: 'FABRIC_INCAPABLE' })
  await server[Symbol.asyncDispose]()
  server = await serverOf(modelOf([2, 1]))
  await assert.rejects(ask(client, [row]), /has changed its model/)
})

test('a row out of range is refused with its line before anything is sent', slow, async () => {
  await using server = await serverOf(lineModel)
  let requests = 0
  await using client = await clientOf((bytes) => {
    requests += 1
    return server.answer('ann', bytes)
  })
  const rows = [...Array(20_000).fill(row), { x0: 1e5, x1: 0 }]
  await assert.rejects(ask(client, rows), {
    code: 'LEARNING_DATASET_INVALID',
    message: /line 20001: .* at most 65536/,
  })
  assert.equal(requests, 1)
})

test('a description with other parameters or impossible sizes is refused', async () => {
  const good = {
    version: 1,
    model: 'ab'.repeat(32),
    parameters: 'linear',
    width: 2,
    normMax: 8,
    schema: lineModel.schema,
  }
  const open = (text: string) => clientOf(async () => encodeAnswer('ok', utf8Encode(text)))
  const { description } = await open(JSON.stringify({ ...good, degree: 1024 }))
  assert.deepEqual(description.layout, { parameters: 'linear', width: 2, inputs: 2, outputs: 1 })
  const lies = [
    ...['weak', 'toString', { degree: 1024 }].map((parameters) => ({ parameters })),
    ...[1, 3, 2.5, 8192, '4'].map((width) => ({ width })),
    ...[0, 1e9, null].map((normMax) => ({ normMax })),
    ...[{}, modelOf([3, 1]).schema].map((schema) => ({ schema })),
    ...[{ version: 2 }, { model: 'x' }, { padding: ' '.repeat(2 ** 20) }],
  ]
  for (const text of ['', 'null', ...lies.map((lie) => JSON.stringify({ ...good, ...lie }))])
    await assert.rejects(open(text), { code: 'INFERENCE_ANSWER_INVALID' }, text.slice(0, 200))
})

test(
  'a lying server gets a bounded number of requests, and its noise is no prediction',
  slow,
  async () => {
    await using server = await serverOf(lineModel)
    let lie = (answer: Uint8Array) => answer
    let requests = 0
    const caller = async (bytes: Uint8Array) => {
      requests += 1
      const answer = await server.answer('ann', bytes)
      return decodeRequest(bytes)?.kind === 'query' ? lie(answer) : answer
    }
    const lies: [typeof lie, RegExp][] = [
      [() => encodeAnswer('forgotten'), /forgets every key/],
      [() => encodeAnswer('busy'), /too many callers/],
      [() => new Uint8Array(0), /refuses the request/],
      [(answer) => answer.subarray(0, -8), /no ciphertext/],
      [(answer) => Buffer.concat([answer, answer]), /no ciphertext/],
      [(answer) => answer.fill(0, 1000, 1100), /no ciphertext/],
      [(answer) => answer.fill(255, 1000, 1100), /no ciphertext/],
    ]
    for (const [one, message] of lies) {
      await using client = await clientOf(caller, hurried())
      lie = one
      requests = 0
      await assert.rejects(ask(client, [row]), message)
      assert.ok(requests < 40, `${requests} requests`)
    }
  },
)

test('after an invalid answer, no further query is made with that key', slow, async () => {
  await using server = await serverOf(lineModel)
  const lies: ((answer: Uint8Array) => Uint8Array)[] = [
    (answer) => answer.fill(0, 1000, 1100),
    (answer) => answer.subarray(0, -8),
    () => encodeAnswer('malformed'),
  ]
  for (const lie of lies) {
    let queries = 0
    await using client = await clientOf(async (bytes) => {
      const answer = await server.answer('ann', bytes)
      if (decodeRequest(bytes)?.kind !== 'query') return answer
      queries += 1
      return queries === 1 ? lie(answer) : answer
    })
    const code = 'INFERENCE_ANSWER_INVALID'
    // The second one waits for its turn while the first is answered.
    await Promise.all([1, 2].map(() => assert.rejects(ask(client, [row]), { code })))
    await assert.rejects(ask(client, [row]), { code, message: /key is retired/ })
    assert.equal(queries, 1)
  }
  assert.equal(server.counts.clients, 0)
})

test(
  'oversize and misshapen keys and queries cause no work, and waiting work is bounded',
  slow,
  async () => {
    await using honest = await serverOf(lineModel)
    const { key, query } = await recorded(honest)
    const tasks: string[] = []
    const gate = Promise.withResolvers<'ok'>()
    const run = async (task: string) =>
      task === 'start' ? undefined : tasks.push(task) && gate.promise
    const start = () => ({ run: run as CkksThread['run'], [Symbol.asyncDispose]: async () => {} })
    await using server = await ModelServer.open(lineModel, { start })
    for (const request of [key, query]) {
      const { body } = request
      const compressed = body.with(5, 2)
      const larger = Buffer.concat([body, new Uint8Array(8)])
      for (const lie of [
        compressed,
        larger,
        body.subarray(0, -1),
        body.with(55, 1),
        new Uint8Array(6e6),
      ])
        assert.equal(await statusOf(server, 'eve', { ...request, body: lie }), 'malformed')
    }
    assert.equal(await statusOf(server, 'eve', { ...key, part: 1 }), 'malformed')
    assert.equal(await statusOf(server, 'eve', query), 'forgotten')
    assert.deepEqual(tasks, [])
    const peers = [...'aaabcdefgh']
    const statuses = peers.map((peer) => statusOf(server, peer, key))
    gate.resolve('ok')
    assert.deepEqual(
      (await Promise.all(statuses)).flatMap((one, at) => (one === 'busy' ? [at] : [])),
      [2, 9],
    )
    assert.equal(tasks.length, 8)
  },
)

test(
  'thousands of bad queries leave the server whole, and keys serve only their owner',
  slow,
  async () => {
    await using server = await serverOf(lineModel)
    const { key, query } = await recorded(server)
    assert.equal(server.counts.clients, 0, 'a client that has left is forgotten')
    assert.equal(await statusOf(server, 'ann', key), 'ok')
    assert.equal(await statusOf(server, 'eve', query), 'forgotten')
    await statusOf(server, 'eve', { ...query, kind: 'forget' })
    // A coefficient above its prime, for which SEAL itself would throw.
    const unreduced = { ...query, body: query.body.with(120, 255) }
    for (let at = 0; at < 5000; at += 1)
      assert.equal(await statusOf(server, 'ann', unreduced), 'malformed')
    // No change of a byte around the coefficients may make SEAL throw.
    for (const { body, ...rest } of [query, key]) {
      const starts = [
        0,
        body.length - 100,
        ...(rest.kind === 'key' ? [Buffer.from(body).indexOf(body.subarray(0, 6), 16)] : []),
      ]
      for (const start of starts)
        for (let at = start; at < start + 100; at += 1)
          await statusOf(server, 'ann', { ...rest, body: body.with(at, body[at]! ^ 0x81) })
    }
    await recorded(server)
  },
)

test('the clients whose keys are held are bounded, and only silent ones make room', async () => {
  const clock = new VirtualClock()
  const deleted: string[] = []
  const held = new HeldClients(clock, (client) => deleted.push(client))
  const use = (peer: string, client: string) => held.use({ peer, isNamed: true }, client)
  const admitted = (peers: string) =>
    [...peers].filter((peer, at) => use(peer, `${peer}${at}`)).join('')
  assert.equal(admitted('aaaaabbbbccccdddde'), 'aaaabbbbccccdddd')
  await clock.advance(10_000)
  use('a', 'a0')
  assert.ok(use('e', 'e0') && use('d', 'd0'))
  assert.deepEqual(deleted.splice(0), ['a1', 'd13'])
  held.forgetAll('b')
  assert.deepEqual(deleted.splice(0), ['b5', 'b6', 'b7', 'b8'])
  await clock.advance(590_000)
  assert.equal(held.size, 3)
  await clock.advance(10_000)
  assert.deepEqual([held.size, deleted.length], [0, 12])
})

test('visitors get half of the places for keys and for work', slow, async () => {
  await using honest = await serverOf(lineModel)
  const { key } = await recorded(honest)
  const gate = Promise.withResolvers<'ok'>()
  const run = async (task: string) => (task === 'start' ? undefined : await gate.promise)
  const start = () => ({ run: run as CkksThread['run'], [Symbol.asyncDispose]: async () => {} })
  const clock = new VirtualClock()
  // Capital letters have a name.
  const isNamed = (peer: string) => peer < 'a'
  await using server = await ModelServer.open(lineModel, { start, clock, isNamed })
  const served = async (peers: string) => {
    const statuses = [...peers].map((peer) => statusOf(server, peer, key))
    gate.resolve('ok')
    return (await Promise.all(statuses)).map((one, at) => (one === 'ok' ? peers[at] : '')).join('')
  }
  assert.equal(await served('abcdefghABCDE'), 'abcdABCD')
  assert.equal(await served('efgh'), 'efgh')
  assert.equal(await served('ijEFGH'), 'EFGH')
  await clock.advance(10_000)
  assert.equal(await served('abcd'), 'abcd')
  assert.equal(await served('efgh'), 'efgh')
  assert.equal(await served('iI'), 'I', 'a silent caller with a name yields to no ninth visitor')
})
