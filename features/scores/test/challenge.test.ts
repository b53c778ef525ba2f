// An owner and a verifier in memory, of which one may lie. No proof is computed here.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { test } from 'node:test'
import type { Worker } from 'node:worker_threads'
import { silentLogger, utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { WorkThread } from '@myelin/base/work'
import {
  levelModel,
  levelTable,
  otherProof,
  standIn,
} from '@myelin/fixtures/learning/score-samples'
import { eventually } from '@myelin/testkit'
import { encodeJson } from '../src/calls.ts'
import { type ChallengeOptions, challenge } from '../src/challenge.ts'
import { healthOf } from '../src/feature/open.ts'
import { Owner } from '../src/owner.ts'
import type { ScoreWorker } from '../src/proving/worker.ts'
import { wordsOf } from '../src/statement.ts'

type Json = Record<string, unknown>

async function scene(proofs: number, beforeProof?: () => unknown) {
  const [store, tasks] = [memoryStore(), [] as string[]]
  const newWorker = () => standIn(tasks, beforeProof)
  const open = () =>
    Owner.open({
      store,
      passphrase: undefined,
      random,
      logger: silentLogger,
      cache: undefined,
      newWorker,
    })
  const owner = await open()
  const { commitment } = await owner.commit(levelModel(), false)
  await owner.allow('bob', proofs)
  tasks.length = 0
  const { signal } = new AbortController()
  const answer = async (call: Uint8Array, from = 'bob'): Promise<Json> =>
    JSON.parse(utf8Decode(await owner.answer(from, call, signal)) as string)
  return {
    owner,
    open,
    store,
    tasks,
    commitment,
    answer,
    prove: (from = 'bob', change = {}) =>
      answer(encodeJson({ commitment, words: wordsOf([]), ...change }), from),
    run: (
      options: Partial<ChallengeOptions> = {},
      table = levelTable(100),
      lie = (one: Json) => one,
    ) => {
      const ask = async (call: Uint8Array) => encodeJson(lie(await answer(call)))
      return challenge({ ask, worker: newWorker(), random }, table, {
        atLeast: 0.9,
        target: 'state',
        ...options,
      })
    },
  }
}

test('the lower end of the interval decides, over as many proofs as the samples need', async () => {
  const { run, owner, commitment } = await scene(5)
  assert.equal((await run({ commitment, target: 'state' }, levelTable(100, 4))).isReached, true)
  assert.equal((await run({}, levelTable(100, 5))).isReached, false)
  const stages: string[] = []
  const { right, samples, proofs } = await run(
    {
      samples: 1000,
      onProgress: ({ stage, proof, proofs }) => stages.push(`${stage} ${proof}/${proofs}`),
    },
    levelTable(230, 7),
  )
  assert.deepEqual([right, samples, proofs.length], [223, 230, 3])
  assert.deepEqual(stages.slice(1, 3), ['verifying 1/3', 'proving 2/3'])
  assert.deepEqual(owner.status?.allowances, {})
  await assert.rejects(run(), { code: 'SCORE_REFUSED', message: /not_allowed/ })
})

test('a challenge that cannot succeed spends no proof', async () => {
  const { run, tasks } = await scene(1)
  await assert.rejects(run({ commitment: 'ab'.repeat(32) }), /committed to another model/)
  await assert.rejects(run({ target: undefined as never }), { code: 'SCORE_OPTION' })
  await assert.rejects(run({ target: 'level' }), /predicts another column, "state"/)
  await assert.rejects(run({ samples: 30 }), /30 samples cannot show a score of 0.9/)
  await assert.rejects(run({ samples: 101 }, levelTable(200)), /need 2 proofs.*allows you 1/)
  for (const wrong of [{ atLeast: 90 }, { atLeast: Number.NaN }, { samples: 0 }, { samples: 1e9 }])
    await assert.rejects(run(wrong), { code: 'SCORE_OPTION' })
  assert.deepEqual(tasks, [])
})

test('an oversize or misshapen proof is refused before any work', async () => {
  const { run, tasks } = await scene(10)
  const changed = (from: string, to: string) => btoa(atob(otherProof.proof).replace(from, to))
  for (const change of [
    { proof: otherProof.proof.repeat(100) },
    { proof: `${otherProof.proof}AAAA` },
    { proof: changed('domain_log2"\\015"', 'domain_log2"\\030"') },
    { proof: changed('(xor false)', '(xor true )') },
    { proof: '!'.repeat(otherProof.proof.length) },
    { right: 61 },
    { right: -1 },
  ]) {
    const lie = (answer: Json) => ('proof' in answer ? { ...answer, ...change } : answer)
    await assert.rejects(run({}, levelTable(60), lie), { code: 'SCORE_PROOF' })
  }
  assert.ok(!tasks.includes('verify'))
})

test('a model that reads its own target, or has impossible columns, gets no row', async () => {
  const { run, tasks } = await scene(1)
  const { schema } = levelModel()
  const reading = (name: string, length: number) => {
    const categories = Array.from({ length }, (_, at) => `${at}`)
    return JSON.stringify({ ...schema, inputs: [{ kind: 'category', name, categories }] })
  }
  for (const change of [
    { schema: reading('state', 2) },
    { schema: reading('level', 65) },
    { schema: '[' },
    { model: '-1' },
  ])
    await assert.rejects(
      run({}, undefined, (offer) => ({ ...offer, ...change })),
      { code: 'SCORE_PROOF' },
    )
  assert.deepEqual(tasks, [])
})

test('strangers and malformed calls cause no work, and spend nothing', async () => {
  const { answer, prove, owner, tasks } = await scene(1)
  assert.deepEqual(await answer(encodeJson({}), 'eve'), { fault: 'not_allowed' })
  assert.deepEqual(await prove('eve'), { fault: 'not_allowed' })
  assert.deepEqual(await prove('bob', { commitment: 'other' }), { fault: 'model_changed' })
  const words = wordsOf([])
  for (const wrong of [words.with(0, 1023), words.with(64, 11), words.with(0, -1), words.slice(1)])
    assert.deepEqual(await prove('bob', { words: wrong }), { fault: 'call_malformed' })
  assert.deepEqual(await answer(utf8Encode(`{}${' '.repeat(40_000)}`)), { fault: 'call_malformed' })
  assert.deepEqual([tasks, owner.status?.allowances], [[], { bob: 1 }])
})

test('a proof is paid on the disk first, and waiting proofs are bounded', async () => {
  const gate = Promise.withResolvers<void>()
  const { prove, owner, open, tasks } = await scene(2, () => gate.promise)
  for (const peer of ['cem', 'dia', 'eva', 'fay']) await owner.allow(peer, 1)
  const answers = ['bob', 'bob', 'cem', 'dia', 'eva', 'fay'].map((peer) => prove(peer))
  await eventually(() => owner.status?.allowances.eva === undefined)
  assert.deepEqual((await open()).status?.allowances, { bob: 1, fay: 1 })
  gate.resolve()
  const faults = (await Promise.all(answers)).map(({ fault = 'proved' }) => fault)
  assert.deepEqual(faults, ['proved', 'busy', 'proved', 'proved', 'proved', 'busy'])
  assert.equal(tasks.length, 4)
})

test('a challenger that leaves never ends the thread with the compiled circuit', async () => {
  const { store, commitment, owner: first } = await scene(3)
  await first.allow('cem', 3)
  let [orders, ends] = [0, 0]
  const thread = Object.assign(new EventEmitter(), {
    postMessage() {
      orders += 1
    },
    async terminate() {
      ends += 1
    },
    ref() {},
    unref() {},
  })
  const newWorker = (): ScoreWorker => new WorkThread(() => thread as unknown as Worker)
  const parts = { store, random, newWorker, logger: silentLogger }
  await using owner = await Owner.open({ ...parts, passphrase: undefined, cache: undefined })
  const prove = (from: string) => {
    const leaving = new AbortController()
    const call = encodeJson({ commitment, words: wordsOf([]) })
    return { leaving, answer: owner.answer(from, call, leaving.signal) }
  }
  // The thread has the order, and has reported nothing yet.
  const running = prove('bob')
  await eventually(() => orders === 1)
  const waiting = prove('cem')
  await eventually(() => owner.status?.allowances.cem === 2)
  waiting.leaving.abort()
  assert.deepEqual(await waiting.answer, encodeJson({ fault: 'proof_failed' }))
  const next = prove('cem')
  running.leaving.abort()
  await eventually(() => owner.status?.allowances.cem === 1)
  const result = { right: 0, proof: 'a proof' }
  thread.emit('message', { result })
  await running.answer
  await eventually(() => orders === 2)
  thread.emit('message', { result })
  assert.deepEqual([await next.answer, orders, ends], [encodeJson(result), 2, 0])
})

test('the reason of a failed proof stays with the owner', async () => {
  const { prove, owner } = await scene(1, () => Promise.reject(new Error('no memory')))
  assert.equal(healthOf(owner)[0]?.state, 'ok')
  assert.deepEqual(await prove(), { fault: 'proof_failed' })
  assert.equal(healthOf(owner)[0]?.says, 'the last proof has failed: no memory')
})

test('a model keeps its salt, and another one needs leave and ends the allowances', async () => {
  const { open, store, commitment } = await scene(3)
  const owner = await open()
  assert.deepEqual(await owner.commit(levelModel(), true), { commitment, allowances: { bob: 3 } })
  assert.notEqual((await scene(0)).commitment, commitment)
  await assert.rejects(owner.commit(levelModel(-1), false), /--replace/)
  await assert.rejects(owner.allow('bob', 1001), { code: 'SCORE_OPTION' })
  const other = await owner.commit(levelModel(-1), true)
  assert.notEqual(other.commitment, commitment)
  assert.deepEqual((await open()).status, { commitment: other.commitment, allowances: {} })

  const sealed = (await store.get('score-model')) as Uint8Array
  assert.ok(!Buffer.from(sealed).includes('weights'))
  for (const length of [0, 30, sealed.length - 1]) {
    await store.put('score-model', sealed.slice(0, length))
    await assert.rejects(open(), { code: 'SCORE_STORE' })
  }
})
