// A model that is averaged in a thread from files, and uploads that are not what they claim.

import assert from 'node:assert/strict'
import { createHash, randomUUID } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { workLoop } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import {
  type Model,
  type ModelCoordinatorOptions,
  type ModelPlan,
  modelToFile,
  runModelCoordinator,
  runModelWorker,
} from '@myelin/learning'
import { createAgent } from '@myelin/node'
import * as fc from 'fast-check'
import { ModelLine } from '../../src/own-model/model-line.ts'
import { ArrivingFile, hashOf } from '../../src/transfer/arriving-file.ts'
import { areCopies, copiesOf, foundIn } from '../../src/transfer/copies.ts'
import { FileStream, type SessionStream } from '../../src/transfer/file-stream.ts'
import { UnnamedFiles } from '../../src/transfer/unnamed-file.ts'
import { modelOfShapes, plus } from './virtual-training.ts'

const slow = { tags: ['slow'] }
const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const first = modelOfShapes({ a: [3, 400_000], b: [400_001] }, (at) => at % 1024)

async function begin(t: TestContext, plan: ModelPlan, more: Partial<ModelCoordinatorOptions> = {}) {
  const chief = await createAgent({ listen: [`/memory/large-${randomUUID()}`] })
  const folder = mkdtempSync(join(tmpdir(), 'myelin-updates-'))
  const [agents, stop] = [[chief], new AbortController()]
  const { signal } = stop
  t.after(async () => {
    stop.abort()
    await Promise.all(agents.map((agent) => agent.close()))
    rmSync(folder, { recursive: true })
  })
  const parts = { ...ports, signal, agent: chief, store: memoryStore(), gatherMs: 600_000 }
  const outcome = runModelCoordinator({ ...parts, model: first, plan, folder, ...more })
  const enter = async () => {
    const agent = await createAgent({})
    agents.push(agent)
    await agent.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
    return { ...ports, agent, signal, coordinator: chief.id }
  }
  const work = async (change: (model: Model) => Model, examples = 1, hasStreams = true) => {
    const { agent, ...rest } = await enter()
    const { connect, request, send } = agent
    const plain = {
      connect: connect.bind(agent),
      request: request.bind(agent),
      send: send.bind(agent),
    }
    return await runModelWorker({
      ...rest,
      agent: hasStreams ? agent : plain,
      signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
      train: ({ model }) => ({ model: change(model), examples }),
    }).then(() => 'ended', String)
  }
  return { outcome, work, enter, folder, chief }
}

for (const [name, plan, step] of [
  ['the mean', {}, (1 + 2 * 2 + 5 * 7) / 8],
  ['a masked mean', { isPrivate: true }, 5],
  ['the median', { rule: 'median' }, 2],
  ['a strategy', { strategy: 'fedavgm' }, 5 + 2.5 / 2],
] as const)
  test(
    `${name} of a large model is right, for workers with and without streams`,
    slow,
    async (t) => {
      const { outcome, work, folder } = await begin(t, { workers: 3, rounds: 2, ...plan })
      const add = (step: number) => (model: Model) => plus(model, step)
      await Promise.all([work(add(1), 1), work(add(2), 2, false), work(add(7), 5)])
      assert.deepEqual((await outcome).model.weights, plus(first, 2 * step).weights)
      assert.deepEqual(readdirSync(folder), [])
    },
  )

test('an update whose last value is NaN leaves nothing in the mean', slow, async (t) => {
  const { outcome, work } = await begin(t, { workers: 2, rounds: 1 })
  const spoil = (model: Model) => ({
    ...model,
    weights: plus(model, 9).weights.fill(Number.NaN, -1),
  })
  const [, refused] = await Promise.all([work((model) => plus(model, 1)), work(spoil)])
  assert.match(refused, /the tensor "b" contains NaN/)
  assert.deepEqual((await outcome).model.weights, plus(first, 1).weights)
})

test('a coordinator that cannot store an update says so at both ends', slow, async (t) => {
  const folder = join(tmpdir(), randomUUID())
  const { outcome, work } = await begin(t, { workers: 1, rounds: 1 }, { folder })
  const failed = assert.rejects(outcome, /round 1 gave no usable update: .*cannot store the update/)
  assert.match(await work((model) => plus(model, 1)), /cannot store the update .*ENOENT/)
  await failed
})

const file = modelToFile(plus(first, 9))
const honest = {
  hash: createHash('sha256').update(file).digest('hex'),
  bytes: file.length,
  copies: [],
}

for (const [lie, reason] of [
  [{ bytes: 2 ** 40 }, /far larger than the model/],
  [{ copies: [[8, 16, 0, 'file']] }, /cannot be read/],
  [{ copies: [[0, 16, 2 ** 30, 'base']] }, /cannot be read/],
  [{ copies: [[file.length - 4, 4, 400, 'base']] }, /does not have the hash/],
] as const)
  test(`an upload with ${JSON.stringify(lie)} is refused`, slow, async (t) => {
    const { outcome, enter, chief } = await begin(t, { workers: 1, rounds: 1 })
    const failed = assert.rejects(outcome, reason)
    const { agent, ...rest } = await enter()
    void workLoop({
      ...rest,
      agent,
      metadata: Uint8Array.of(4),
      work: async ({ kind, taskId }) => {
        if (kind !== 'train')
          return agent.send(chief.id, 'status-update', { state: 'done', taskId })
        await using stream = await agent.stream(chief.id, 'neural-update')
        stream.write(`${JSON.stringify({ taskId, ...honest, ...lie })}\n`)
        stream.write(file)
        await new Response(stream.readable).text()
      },
    })
    await failed
  })

test('an upload whose task id is no text is refused, and the training goes on', slow, async (t) => {
  const { outcome, enter, work, chief } = await begin(t, { workers: 1, rounds: 1 })
  const { agent } = await enter()
  using stream = new FileStream(await agent.stream(chief.id, 'neural-update'))
  stream.say({ taskId: { toString: 1 }, ...honest })
  assert.deepEqual(await stream.line(), { refused: 'too-late' })
  await work((model) => plus(model, 1))
  assert.deepEqual((await outcome).model.weights, plus(first, 1).weights)
})

test('a refusal whose reason is no text is still a refusal', async (t) => {
  await using chief = await createAgent({ listen: [`/memory/large-${randomUUID()}`] })
  await using worker = await createAgent({})
  await worker.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
  chief.handleStream('neural-update', async (opened) => {
    using stream = new FileStream(opened)
    await stream.line()
    stream.say({ refused: 'rejected', reason: { toString: 1 } })
    stream.finish()
  })
  const sent = new ModelLine(worker, t.signal).sendAhead(chief.id, 'a', { file, stream: honest })
  await assert.rejects(sent, { code: 'LEARNING_WEIGHTS_INVALID', message: /no reason was given/ })
})

test('a file arrives whole, wherever its streams are cut and whatever it repeats', async () => {
  const fills = fc.array(fc.tuple(fc.nat(2), fc.nat(2)), { minLength: 1, maxLength: 6 })
  const cuts = fc.array(fc.nat(3_000), { maxLength: 5 })
  await using disk = new UnnamedFiles()
  const property = fc.property(fills, cuts, fc.boolean(), async (fills, cuts, isOnDisk) => {
    const shapes = Object.fromEntries(fills.map((_, at) => [`t${at}`, [300]]))
    const fileOf = (side: number) =>
      modelToFile(modelOfShapes(shapes, (at) => fills[Math.floor(at / 300)]![side]! + (at % 300)))
    const [base, next] = [fileOf(0), fileOf(1)]
    const copies = copiesOf(next, foundIn(base))
    assert.ok(areCopies(copies, next.length, base.length))
    await using arriving = new ArrivingFile(hashOf(next), next.length, isOnDisk ? disk : undefined)
    for (const cut of [...cuts, Number.POSITIVE_INFINITY]) {
      const chunks: Uint8Array[] = []
      const carried = {
        write: (chunk: Uint8Array) => chunks.push(chunk) > 0,
        async *[Symbol.asyncIterator]() {
          yield Buffer.concat(chunks).subarray(0, cut)
        },
      } as unknown as SessionStream
      const stream = new FileStream(carried)
      await stream.send(next, arriving.length, copies, () => {})
      await stream.receive(arriving, copies, base, () => {}).catch(() => {})
    }
    arriving.isJoined = true
    assert.ok(await arriving.verify())
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})
