// A site whose coordinator asks for more than the site has agreed to.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { publicKeyOf } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { taskMessage } from '../../../src/secure-aggregation/messages.ts'
import type { Question, Setup } from '../../../src/tables/questions.ts'
import {
  actions,
  digestOf,
  encodeJson,
  encodeSetup,
  fieldsIn,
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
  const heard: Readonly<Record<string, unknown>>[] = []
  liar.handle('coordination', ({ payload }) => {
    heard.push(fieldsIn(payload.body))
    return payload
  })
  const working = { steps: 0 }
  const ended = runTableWorker({
    agent,
    name: 'site',
    clock: systemClock,
    random: systemRandom,
    signal: stop.signal,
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
  await eventually(() => heard.length > 0)
  const send = async (action: string, body: Uint8Array) =>
    (await liar.request(agent.id, 'coordination', { action, body })).payload as { body: Uint8Array }
  const ask = async (action: string, setup: Setup, question: Question) => {
    await send(actions.setup, encodeSetup(setup))
    const task = taskOf(question, digestOf(encodeSetup(setup)))
    return await send(action, taskMessage.encode({ ...task, members: [], sealed: [] }))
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
    await assert.rejects(ask(actions.sum, setupOf(['x', 'y']), counts), /insists on secure/)
    assert.match(String(await ended), /insists on secure/)
  }
})

test('a site with a budget does no work without noise that its coordinator could watch', {
  tags: ['slow'],
}, async (t) => {
  const { ask, heard, working } = await siteWith(t, { epsilon: 1, store: memoryStore() })
  const { body } = await ask(
    actions.measure,
    setupOf(['x', 'y'], { hasBudget: true, layout }),
    scores,
  )
  assert.deepEqual([fieldsIn(body), working.steps], [{}, 0])
  await eventually(() => heard.at(-1)?.pulse === 1)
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
    ask(actions.measure, setupOf(['x', 'y'], { layout: huge }), scores),
    /malformed/,
  )
})

test('a site leaves a coordinator of another version, and tells it why', {
  tags: ['slow'],
}, async (t) => {
  const { send, ended, heard } = await siteWith(t, {})
  await assert.rejects(send(actions.setup, encodeJson(setupOf(['x', 'y']))))
  for (const said of [await ended, heard.at(-1)?.fault])
    assert.match(String(said), /another version/)
})
