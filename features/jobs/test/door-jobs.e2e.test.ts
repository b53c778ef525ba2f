// Jobs for a program at the door, as a submitter and as a worker.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { DoorClient } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, openDoorWorld, programCalls } from '@myelin/fixtures/agents/door-world'
import { eventually } from '@myelin/testkit'
import { type DoorFrame, op, packedFlag } from '../../../packages/door/src/protocol/door-frame.ts'

const methods = [...(await programCalls()).keys()].filter((name) => name.startsWith('job-'))

/** Gives each operation its own frames. Parameters that are a text are MessagePack in hex. */
function sorting(client: DoorClient) {
  const frames: DoorFrame[] = []
  void (async () => {
    for (let frame = await client.next(); frame; frame = await client.next()) frames.push(frame)
  })()
  const read = async (id: number) => {
    const find = () => frames.findIndex((frame) => frame.id === id)
    await eventually(() => find() >= 0, { what: `a frame for ${id}` })
    const { op: code, payload } = frames.splice(find(), 1)[0] as DoorFrame
    const isJson = payload[0] === 0x7b
    const value = isJson ? JSON.parse(`${payload}`) : { hex: payload.toString('hex') }
    if (code === op.fail) throw Object.assign(new Error(value.message), value)
    return code === op.close ? undefined : value
  }
  let last = 1
  const send = (code: number, type: string, params: object | string) => {
    const packed = typeof params === 'string' && {
      flags: packedFlag,
      payload: Buffer.from(params, 'hex'),
    }
    last += 1
    client.send({ ...calling(type, params as object), ...packed, op: code, id: last })
    return last
  }
  const follow = async (type: string, params: object | string) => {
    const id = send(op.follow, type, params)
    await read(id)
    return { next: () => read(id), close: () => client.send({ op: op.close, id }) }
  }
  return {
    end: () => client.end(),
    call: (type: string, params: object | string) => read(send(op.call, type, params)),
    follow,
    work: async (terms: object = {}) => {
      const channel = await follow('job-work', { queue: 'q', ...terms })
      return { ...channel, worker: (await channel.next()).worker }
    },
  }
}

const text = (value: string) =>
  Buffer.concat([Buffer.of(0xd9, value.length), Buffer.from(value)]).toString('hex')

test('the reference lists each method, which a limited program cannot call', async () => {
  const read = (name: string) =>
    readFileSync(new URL(`../../../docs/reference/${name}`, import.meta.url), 'utf8')
  const pages = read('sdk-methods.md')
  await using world = await openDoorWorld()
  const limited = await world.program({ types: ['*'] })
  for (const name of methods) {
    assert.ok(pages.includes(`\`${name}\``), name)
    assert.equal(await attempt(limited, calling(name)), 'NODE_DOOR_FORBIDDEN', name)
  }
})

test('a program yields parts, saves a checkpoint, fails and goes on from there', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work()
  const { id } = await program.call('job-submit', { queue: 'q', backoffMs: 0 })
  const first = await work.next()
  assert.deepEqual(
    [first.id, first.input, first.attempt, first.checkpoint],
    [id, null, 1, undefined],
  )
  await Promise.all([
    program.call('job-yield', { run: first.run, parts: ['a', { $bytes: 'AQ==' }] }),
    program.call('job-save', { run: first.run, checkpoint: 2 }),
    program.call('job-finish', { run: first.run, error: 'a crash' }),
  ])
  const { run, checkpoint } = await work.next()
  assert.equal(checkpoint, 2)
  assert.equal((await program.call('job-status', { id })).error, 'a crash')
  await program.call('job-yield', { run, parts: ['c'] })
  await program.call('job-finish', { run })
  const { value, worker } = await program.call('job-result', { id })
  assert.deepEqual([value, worker], [null, world.host.id])
  const job = await world.host.jobs.get(id)
  assert.deepEqual(await Array.fromAsync(job), ['a', Uint8Array.of(1), 'c'])
  assert.equal(await job.result(), undefined)
  const { events } = await (await program.follow('job-events', { id })).next()
  const rest = await program.follow('job-events', { id, after: events[1].cursor })
  assert.deepEqual([await rest.next(), await rest.next()], [{ events: [events[2]] }, undefined])
  assert.equal((await program.call('job-list', { state: 'done' })).jobs[0].id, id)
  assert.equal((await program.call('job-queues', {})).queues[0].done, 1)
})

test('a program that would take an open step for one to run is refused at its first step', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work()
  await program.call('job-submit', { queue: 'q' })
  const begin = { run: (await work.next()).run, action: 'begin' }
  assert.equal((await program.call('job-step', { ...begin, name: 'a', isLive: true })).attempt, 1)
  await assert.rejects(program.call('job-step', { ...begin, name: 'b' }), {
    code: 'JOB_PROTOCOL',
    message: /upgrade/,
  })
})

test('a program cannot say that it has replayed a call without a stored outcome', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work({ stepsVersion: 2 })
  const job = await world.host.jobs.submit('q')
  const replayed = { run: (await work.next()).run, action: 'replayed', names: ['pay'] }
  await assert.rejects(program.call('job-step', replayed), { code: 'JOB_INPUT' })
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /"pay" is no finished step/ })
})

test('floats of a program stay floats, and are numbers for TypeScript', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  // [1.0, -1e10]
  const floats = '92cb3ff0000000000000cbc202a05f20000000'
  const queue = `${text('queue')}${text('q')}`
  const work = await program.follow('job-work', `81${queue}`)
  await work.next()
  await program.call('job-submit', `82${queue}${text('input')}${floats}`)
  const { hex } = await work.next()
  assert.ok(hex.includes(floats))
  const run = /a372756e(ce.{8}|cd.{4}|cc..|..)/.exec(hex)?.[0]
  await program.call('job-finish', `82${run}${text('result')}${floats}`)
  const id = (await world.host.jobs.list())[0]?.id as string
  assert.ok((await program.call('job-result', `81${text('id')}${text(id)}`)).hex.includes(floats))
  assert.deepEqual(await (await world.host.jobs.get(id)).result(), [1, -1e10])
})

test('an aborted run keeps its place until it is finished, and is useless elsewhere', async () => {
  await using world = await openDoorWorld()
  const [program, other] = [sorting(await world.program()), sorting(await world.program())]
  const work = await program.work({ graceMs: 3_600_000 })
  const job = await world.host.jobs.submit('q', 1)
  const second = await world.host.jobs.submit('q', 2)
  const { run } = await work.next()
  await assert.rejects(other.call('job-finish', { run }), { code: 'JOB_LOST' })
  assert.equal((await other.call('job-cancel', { id: job.id })).state, 'cancelled')
  assert.equal((await work.next()).code, 'JOB_CANCELLED')
  await assert.rejects(program.call('job-yield', { run, parts: [1] }), { code: 'JOB_CANCELLED' })
  assert.equal((await second.status()).state, 'waiting')
  await program.call('job-finish', { run, result: 1 })
  await program.call('job-finish', { run: (await work.next()).run, error: 'no', isFinal: true })
  await assert.rejects((await other.follow('job-events', { id: second.id })).next(), {
    code: 'JOB_DEAD',
  })
  await assert.rejects(other.call('job-result', { id: job.id }), { code: 'JOB_CANCELLED' })
})

test('a part that is too large makes the job dead, whatever the program says then', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work()
  const job = await world.host.jobs.submit('q')
  const { run } = await work.next()
  const parts = ['x'.repeat(2 ** 20)]
  await assert.rejects(program.call('job-yield', { run, parts }), { code: 'JOB_INPUT' })
  await program.call('job-finish', { run, result: 'fine' })
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /the limit is 1 MiB/ })
})

test('an input that no frame holds as JSON ends its job, and not the worker', async () => {
  await using world = await openDoorWorld()
  const work = await sorting(await world.program()).work()
  const job = await world.host.jobs.submit('q', '\u0001'.repeat(3_000_000))
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /too large .* JSON/ })
  await world.host.jobs.submit('q', 'next')
  assert.equal((await work.next()).input, 'next')
})

test('a program that closes its channel, drains, ends or is silent gives its job back', async () => {
  await using world = await openDoorWorld()
  const job = await world.host.jobs.submit('q', 1, { attempts: 9 })
  const take = async (terms = {}) => {
    const program = sorting(await world.program())
    const work = await program.work(terms)
    return { program, work, given: await work.next() }
  }
  ;(await take()).work.close()
  ;(await take()).program.end()
  const draining = await take()
  await draining.program.call('job-drain', { worker: draining.work.worker, drainMs: 0 })
  assert.equal((await draining.work.next()).code, 'JOB_CLOSED')
  assert.equal(await draining.work.next(), undefined)
  const { program, work, given } = await take({ leaseMs: 400 })
  assert.deepEqual([given.attempt, (await work.next()).code], [4, 'JOB_LOST'])
  await program.call('job-finish', { run: given.run, result: 'stale' })
  await eventually(async () => (await job.status()).workers === 0, { what: 'no worker' })
  await program.call('job-beat', { worker: work.worker })
  assert.equal((await work.next()).attempt, 5)
})

test('a program that shares its agent names no broker', async () => {
  await using world = await openDoorWorld()
  const client = await world.program()
  const asked = { queue: 'q', at: 'redis://127.0.0.1:1' }
  assert.equal(await attempt(client, calling('job-submit', asked)), 'NODE_DOOR_FORBIDDEN')
  const working = { ...calling('job-work', asked), op: op.follow }
  assert.equal(await attempt(client, working), 'NODE_DOOR_FORBIDDEN')
  assert.equal(await attempt(client, calling('job-submit', { ...asked, at: 'alice' })), 'ok')
})

test('an attached worker of 0.4.0 that comes to a step gives its job back, and is ended', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work({ replays: true })
  const job = await world.host.jobs.submit('q', 'tea', { attempts: 1 })
  const error = 'job.step needs a newer agent; upgrade it, start it again, and retry the job'
  await program.call('job-finish', { run: (await work.next()).run, error, isFinal: true })
  const refusal = { code: 'JOB_INPUT', message: /upgrade the package/ }
  await assert.rejects(work.next(), refusal)
  await assert.rejects(program.work({ replays: true }), refusal)
  world.host.jobs.work('q', ({ attempt }) => attempt)
  assert.equal(await job.result(), 1)
})

test('a job is not done if the exact result of its worker is malformed', async () => {
  await using world = await openDoorWorld()
  const program = sorting(await world.program())
  const work = await program.work({ isExact: true })
  const job = await world.host.jobs.submit('q')
  const end = { run: (await work.next()).run, result: { $bytes: 'kg==' }, isExact: true }
  const message = /the result cannot be stored/
  await assert.rejects(program.call('job-finish', end), { message })
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message })
})
