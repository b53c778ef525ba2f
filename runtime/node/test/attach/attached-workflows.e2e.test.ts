// Workflows of attached workers when the program or the agent ends, and what the program logs.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger as logger } from '@myelin/base'
import { attachAgent, createAgent, type RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { openAttachedWorld } from './attached-world.ts'

const newHome = () => mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
const openAgent = (home: string) =>
  createAgent({ name: 'office', home, control: true, listen: [], logger })

function start(role: 'agent' | 'worker', home: string) {
  const script = join(import.meta.dirname, 'workflow-process.ts')
  const child = spawn(process.execPath, ['--conditions=@myelin/source', script, role, home])
  const ended = once(child, 'close')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
  const kill = async () => {
    child.kill('SIGKILL')
    await ended
  }
  const printed = (text: string) => eventually(() => output.includes(text), { what: text })
  return { kill, printed, [Symbol.asyncDispose]: kill }
}

/** Its second step lasts until the first abort. */
function interrupted(effects: string[]) {
  return async ({ step, signal }: RunningJob) => {
    const first = await step('first', () => BigInt(effects.push('first')))
    await step('second', async () => {
      if (effects.push('second') > 2) return
      await once(signal, 'abort')
      effects.push(signal.reason.code)
    })
    return first
  }
}

for (const end of ['closed', 'killed'])
  test(`a workflow continues behind its stored step when its agent was ${end}`, async () => {
    using home = newHome()
    await using first = end === 'killed' ? start('agent', home.path) : await openAgent(home.path)
    if ('printed' in first) await first.printed('ready')
    await using program = await attachAgent({ home: home.path, logger })
    const effects: string[] = []
    program.jobs.work('q', interrupted(effects))
    const job = await program.jobs.submit('q')
    await eventually(() => effects.length === 2)
    await ('kill' in first ? first.kill() : first.close({ drainMs: 0 }))
    await using _second = await openAgent(home.path)
    assert.equal(await job.result(), 1n)
    assert.deepEqual(effects, ['first', 'second', 'JOB_CLOSED', 'second'])
    assert.equal((await job.status()).failures, 0)
  })

test('an own worker continues the job of a program after a kill', async () => {
  using home = newHome()
  await using agent = await openAgent(home.path)
  await using program = start('worker', home.path)
  await (await agent.jobs.submit('q', 0, { backoffMs: 0 })).result()
  const job = await agent.jobs.submit('killed')
  await program.printed('in the second step')
  await program.kill()
  agent.jobs.work('killed', async ({ step }) => [
    await step('first', () => 'again'),
    await step('second', () => 'finished'),
  ])
  assert.deepEqual(await job.result(), [5n, 'finished'])
  const { losses, failures } = await job.status()
  assert.deepEqual([losses, failures], [1, 0])
})

for (const order of ['own, then attached', 'attached, then own'])
  test(`a job is handed over in the middle of a step: ${order}`, async () => {
    await using world = await openAttachedWorld()
    const { host, agent } = world
    const [before, after] = order.startsWith('own') ? [host, agent] : [agent, host]
    const effects: string[] = []
    const worker = before.jobs.work('q', interrupted(effects))
    const job = await host.jobs.submit('q')
    await eventually(() => effects.length === 2)
    await worker.close({ drainMs: 0 })
    await eventually(() => effects.length === 3)
    after.jobs.work('q', interrupted(effects))
    assert.equal(await job.result(), 1n)
    assert.deepEqual(effects, ['first', 'second', 'JOB_CLOSED', 'second'])
    const { handovers, losses, failures } = await job.status()
    assert.deepEqual([handovers, losses, failures], [1, 0, 0])
  })

test('the agent decides whose message counts for a wait of its attached worker', async () => {
  using home = newHome()
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using agent = await createAgent({ home: home.path, control: true, listen, logger })
  await using guest = await createAgent({ listen: [], logger })
  await guest.join(await agent.invite({ roles: ['coordinator'] }), { roles: ['member'] })
  await using program = await attachAgent({ home: home.path, logger })
  program.jobs.work('q', async ({ receive }) => (await receive('approve'))?.value)
  const job = await guest.jobs.submit('q', 0, { at: agent.id })
  await job.send('approve', 'by the submitter')
  await (await agent.jobs.get(job.id)).send('approve', 'by the owner')
  assert.equal(await job.result(), 'by the owner')
})

test('a handler that fails is reported through the logger of its program', async () => {
  await using world = await openAttachedWorld()
  world.agent.jobs.work('q', ({ step }) => step('a', () => Promise.reject(new Error('no answer'))))
  const job = await world.agent.jobs.submit('q', 0, { attempts: 1 })
  await assert.rejects(job.result(), { code: 'JOB_DEAD' })
  await eventually(() => world.logged.length === 2)
  assert.deepEqual(
    world.logged.map(([event, fields]) => [
      event,
      fields?.job,
      /no answer/.test(`${fields?.reason}`),
    ]),
    [
      ['job-handler-failed', job.id, true],
      ['job-attempt-failed', job.id, true],
    ],
  )
})

test('a replayed step gives more parts than a connection can have calls', async () => {
  await using world = await openAttachedWorld()
  const count = 70_000
  world.agent.jobs.work('q', async ({ step, sleep }) => {
    await step('count', function* () {
      for (let at = 0; at < count; at += 1) yield at
    })
    await sleep('nap', 0)
  })
  const job = await world.host.jobs.submit('q')
  await job.result()
  assert.equal((await job.status()).parts, count)
})
