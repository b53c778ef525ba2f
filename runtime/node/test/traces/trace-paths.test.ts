// Which paths carry the trace context of a message. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { registerSdk } from '@myelin/fixtures/traces'
import { MemoryMailStore } from '@myelin/mail'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { coreOf } from '../../../agent/src/core.ts'

/** The example of W3C Trace Context §3.2.3. */
const trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
const traceOf = (number: number) => trace.replace('00f0', `${1000 + number}`)

const mayTrace = (from: NodeAgent, to: NodeAgent) => coreOf(from).fabric.mayTrace(to.id)

function arrivalsAt(agent: NodeAgent): Map<unknown, string | undefined> {
  const arrived = new Map<unknown, string | undefined>()
  agent.handle('json', (message) => void arrived.set(message.payload, message.trace))
  return arrived
}

test('no context takes an onion route, in either direction, nor does mail that has waited for one', async () => {
  const { simulation, agent, complete } = await hiddenSwarm(11)
  const [ann, fay] = [agent('ann'), agent('fay')]
  const [atAnn, atFay] = [arrivalsAt(ann), arrivalsAt(fay)]
  await complete(ann.request(fay.id, 'json', 'open', { trace }), 'a request')
  assert.deepEqual([mayTrace(ann, fay), mayTrace(fay, ann)], [true, true])
  // No relay is there, so it waits.
  const waiting = { trace, receipt: 'none', path: 'relay' } as const
  await complete(ann.mail.send(fay.id, 'json', 'waited', waiting), 'a mail')
  await complete(ann.request(fay.id, 'json', 'circuit', { trace, path: 'circuit' }), 'a route')
  await complete(ann.send(fay.id, 'json', 'later', { trace }), 'a message')
  await complete(ann.mail.send(fay.id, 'json', 'direct', { trace, path: 'direct' }), 'a mail')
  await complete(fay.request(ann.id, 'json', 'back', { trace }), 'a request')
  assert.ok(await simulation.until(() => atFay.size === 5, 60_000))
  const hidden = { waited: undefined, circuit: undefined, later: undefined, direct: undefined }
  assert.deepEqual(Object.fromEntries(atFay), { open: trace, ...hidden })
  assert.deepEqual([...atAnn], [['back', undefined]])
  assert.deepEqual([mayTrace(ann, fay), mayTrace(fay, ann)], [false, false])
})

test('no context takes the mixes, although a session with the recipient is open', async () => {
  const { simulation, agent, complete } = await hiddenSwarm(1)
  const [ann, fay] = [agent('ann'), agent('fay')]
  const arrived = arrivalsAt(fay)
  await simulation.advance(5000)
  await complete(ann.mail.send(fay.id, 'json', 'open', { trace }), 'a mail')
  await complete(ann.mail.send(fay.id, 'json', 'mail', { trace, path: 'mix' }), 'a mail')
  await complete(ann.send(fay.id, 'json', 'message', { trace, path: 'mix' }), 'a message')
  assert.ok(await simulation.until(() => arrived.size === 3, 60_000))
  assert.deepEqual(Object.fromEntries(arrived), {
    open: trace,
    mail: undefined,
    message: undefined,
  })
})

test('each mail of a batch keeps its context through restarts of both agents', async () => {
  const simulation = new Simulation({ seed: 2 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the work')
  const starter = (name: string) => {
    const { ports } = simulation.host(name)
    const mailStore = new MemoryMailStore(ports.random)
    const options: CreateAgentOptions = { ...ports, mailStore, listen: [`/memory/${name}.1`] }
    return () => complete(createAgent(options))
  }
  const [startAnn, startBob] = [starter('ann'), starter('bob')]
  let [ann, bob] = [await startAnn(), await startBob()]
  await complete(ann.join(await complete(bob.invite({ roles: ['member'] })), { roles: ['member'] }))
  await complete(bob.close())
  const traces = [traceOf(0), undefined, traceOf(2)]
  for (const [number, trace] of traces.entries())
    await complete(ann.mail.send(bob.id, 'json', number, { receipt: 'none', trace }))
  await complete(ann.close())
  bob = await startBob()
  ann = await startAnn()
  await complete(ann.connect(bob.addresses[0] as string))
  assert.ok(await simulation.until(() => bob.mail.box.stats.accepted === 3, 60_000))
  await complete(bob.close())
  const arrived = arrivalsAt(await startBob())
  assert.ok(await simulation.until(() => arrived.size === 3, 60_000))
  assert.deepEqual([...arrived.values()], traces)
})

test('a peer on an onion route gets no context with a job or its status', async () => {
  using _sdk = registerSdk()
  const { agent, complete } = await hiddenSwarm(11)
  const [ann, fay] = [agent('ann'), agent('fay')]
  ann.jobs.work('parent', (job) => job.child('child', 'leaf'))
  const job = await complete(ann.jobs.submit('parent', 0, { trace }), 'a job')
  await complete(
    fay.request(ann.id, 'json', 0, { path: 'circuit' }).catch(() => {}),
    'a route',
  )
  const isLinked: boolean[] = []
  fay.jobs.work(
    'leaf',
    (leaf) => void isLinked.push(`${leaf.trace}`.includes(trace.slice(3, 35))),
    { at: ann.id },
  )
  await complete(job.result(), 'the result')
  const far = await complete(fay.jobs.get(job.id, { at: ann.id }), 'the job')
  assert.deepEqual(
    [isLinked, (await complete(far.status(), 'a status')).trace],
    [[false], undefined],
  )
})
