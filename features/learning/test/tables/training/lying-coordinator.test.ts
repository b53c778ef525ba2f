// A site whose coordinator asks for more than the site has agreed to.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { emptyBytes, ok, silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { publicKeyOf } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { StatusUpdate } from '@myelin/wire'
import { Workers } from '../../../src/coordination/workers.ts'
import type { Question, Setup } from '../../../src/tables/questions.ts'
import {
  digestOf,
  encodeJson,
  encodeSetup,
  fieldsIn,
  taskKinds,
  taskOf,
} from '../../../src/tables/training/protocol.ts'
import {
  runTableWorker,
  type TableWorkerOptions,
} from '../../../src/tables/training/table-worker.ts'
import { madeUp, setupOf } from './sites.ts'

const scaled = { kind: 'number', mean: 0, scale: 1 } as const
const schema = {
  inputs: [{ ...scaled, name: 'x', hasGaps: false }],
  target: { ...scaled, name: 'y' },
}
const layout = { schema, parts: 1, heldOutShare: 0.5 }

async function siteWith(t: TestContext, options: Partial<TableWorkerOptions>) {
  const liar = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const agent = await createAgent({})
  const stop = new AbortController()
  const heard: StatusUpdate[] = []
  const ports = { clock: systemClock, logger: silentLogger, signal: stop.signal }
  const { coordinator, questions } = new Workers(
    { ...ports, agent: liar },
    {
      isOnTables: true,
      mayRegister: () => true,
      onEvent() {},
      onStatus: (worker, status) => {
        heard.push(status)
        if (status.state === 'failed') questions.drop(worker, status.detail ?? '')
      },
    },
  )
  const working = { steps: 0 }
  const ended = runTableWorker({
    agent,
    name: 'site',
    ...ports,
    random: systemRandom,
    isPrivate: false,
    patienceMs: 60_000,
    coordinator: await agent.join(await liar.invite({ roles: ['member'] }), { roles: ['member'] }),
    table: madeUp('t', 40, (_, at) => ({ x: at, y: at })),
    signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
    pause: () => turn(working.steps++),
    ...options,
  }).catch((error: Error) => error)
  t.after(async () => {
    stop.abort()
    await ended
    await Promise.all([liar.close(), agent.close()])
  })
  await eventually(() => coordinator.has(agent.id))
  const send = async (kind: string, body: Uint8Array, parameters = {}) => {
    let answer = emptyBytes
    const failure = await questions.ask(agent.id, {
      task: { taskId: kind, kind, round: 0, parameters, body },
      take: (bytes) => {
        answer = bytes
        return ok(bytes)
      },
      waitMs: 60_000,
      awayMs: 0,
      limitMs: 60_000,
    })
    assert.equal(failure, undefined, `${failure?.reason}`)
    return { body: answer }
  }
  const ask = async (kind: string, setup: Setup, question: Question) => {
    await send(taskKinds.setup, encodeSetup(setup))
    const { weights, parameters } = taskOf(question, digestOf(encodeSetup(setup)))
    return await send(kind, weights, parameters)
  }
  return { ask, send, ended, heard, working }
}

const counts: Question = { kind: 'forms', numbers: new Float64Array() }
const scores: Question = { kind: 'scores', numbers: new Float64Array(2) }

test('a site that is private, or names fellows, leaves at a question without masks', {
  tags: ['slow'],
}, async (t) => {
  for (const options of [{ isPrivate: true }, { fellows: [] }]) {
    const { ask, ended } = await siteWith(t, options)
    await assert.rejects(ask(taskKinds.sum, setupOf(['x', 'y']), counts), /insists on secure/)
    assert.match(String(await ended), /insists on secure/)
  }
})

test('a site with a budget does no work without noise that its coordinator could watch', {
  tags: ['slow'],
}, async (t) => {
  const table = madeUp('t', 40, (_, at) => ({ x: at, y: at }))
  const reported = Promise.withResolvers<void>()
  // It is still reading when it first reports its progress.
  const batches: typeof table.batches = async function* (options) {
    yield* table.batches(options)
    await reported.promise
  }
  const own = { epsilon: 1, store: memoryStore(), table: { ...table, batches } }
  const { ask, heard, working } = await siteWith(t, own)
  void eventually(() => heard.length > 0).then(() => reported.resolve(), reported.reject)
  const { body } = await ask(
    taskKinds.measure,
    setupOf(['x', 'y'], { hasBudget: true, layout }),
    scores,
  )
  assert.deepEqual([fieldsIn(body), working.steps], [{}, 0])
  assert.ok(heard.every(({ progress }) => progress === undefined))
})

test('a site refuses a setup with more classes than a training can have', {
  tags: ['slow'],
}, async (t) => {
  const { ask } = await siteWith(t, {})
  const classes = Array.from({ length: 501 }, (_, at) => `${at}`)
  const huge = {
    ...layout,
    schema: { ...schema, target: { kind: 'classes', name: 'y', classes } as const },
  }
  await assert.rejects(
    ask(taskKinds.measure, setupOf(['x', 'y'], { layout: huge }), scores),
    /malformed/,
  )
})

test('a site leaves a coordinator of another version, and tells it why', {
  tags: ['slow'],
}, async (t) => {
  const { send, ended, heard } = await siteWith(t, {})
  await assert.rejects(send(taskKinds.setup, encodeJson(setupOf(['x', 'y']))))
  for (const said of [await ended, heard.at(-1)?.detail])
    assert.match(String(said), /another version/)
})
