import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { ServerOptimiser, trainByGossip, weightsToBytes } from '@myelin/learning'
import { joinSession, runBeacon, runSession } from '@myelin/learning/devices'
import type { NodeAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { decodeMessage, encodeMessage, type Upward } from '../../src/devices/messages.ts'
import { adding, charged, Scene, terms } from './scene.ts'

test('each round chooses by the state that devices report for it, and tells the others why', () =>
  Scene.play(async (scene) => {
    verifies('R240', 'R243')
    const hub = await scene.agent('hub')
    let battery = 0.1
    const join = async (name: string, step: number, device = () => charged) => {
      const agent = await scene.agent(name, hub)
      const options = { ...scene.role(agent, hub), train: adding(step), device }
      return { agent, result: joinSession(agent, options) }
    }
    const steady = await join('steady', 2)
    const flat = await join('flat', 4, () => ({ ...charged, battery }))
    const small = await join('small', 100, () => ({ ...charged, memoryBytes: 10 }))
    const { onEvent: _, ...role } = scene.role(hub)
    const result = await runSession(hub, {
      ...role,
      ...terms,
      minParticipants: 1,
      maxRounds: 2,
      config: { limits: { batteryMin: 0.3, memoryBytesMin: 1000 } },
      onEvent: ({ kind }) => {
        if (kind === 'round') battery = 1
      },
    })
    const expected = { status: 'finished', rounds: 2, weights: Float32Array.of(5, 5) }
    assert.deepEqual(result, { ...expected, untold: [] })
    for (const one of [steady, flat, small]) assert.deepEqual(await one.result, expected)
    assert.deepEqual(scene.told(flat.agent), ['1 battery_low'])
    assert.deepEqual(scene.told(small.agent), ['1 memory_short', '2 memory_short'])
  }))

test('devices beyond the target take turns, and the session ends when the weights rest', () =>
  Scene.play(async (scene) => {
    verifies('R240')
    const hub = await scene.agent('hub')
    const agents = [await scene.agent('a', hub), await scene.agent('b', hub)]
    const train = () => ({ weights: Float32Array.of(7, 7), examples: 1 })
    const results = agents.map((one) => joinSession(one, { ...scene.role(one, hub), train }))
    const one = { targetParticipants: 1, minParticipants: 1, maxRounds: 9 }
    const options = { ...scene.role(hub), ...terms, ...one, convergenceThreshold: 0.01 }
    const { status, rounds } = await runSession(hub, options)
    await Promise.all(results)
    assert.deepEqual({ status, rounds }, { status: 'converged', rounds: 2 })
    assert.ok(agents.flatMap((agent) => scene.told(agent)).includes('2 not_chosen'))
  }))

/** A device that answers each task with the given updates, each of them sent twice. Resolves to what it was told. */
function scripted(agent: NodeAgent, hub: NodeAgent, updates: [number[], number][]) {
  const told: string[] = []
  const { promise, resolve } = Promise.withResolvers<string[]>()
  let sent = 0
  const send = async (message: Upward) => {
    sent += 1
    const payload = encodeMessage({ ...message, sessionId: 'test', id: `${sent}` })
    await agent.send(hub.id, 'coordination', payload, { receipt: 'read' })
    await agent.request(hub.id, 'coordination', payload)
  }
  const answer = async (attempt: number, round: number) => {
    for (const [values, examples] of updates) {
      const weights = weightsToBytes(Float32Array.from(values))
      await send({ kind: 'update', attempt, round, weights, examples })
    }
  }
  agent.handle('coordination', ({ payload }) => {
    const message = decodeMessage(payload)
    if (message?.kind === 'call') void send({ ...message, ...charged, kind: 'state' })
    if (message?.kind === 'task') void answer(message.attempt, message.round)
    if (message?.kind === 'notice') told.push(message.reason)
    if (message?.kind === 'end') resolve(told)
    return payload
  })
  void send({ kind: 'join' })
  return promise
}

test('bad and second updates are refused with a reason, a copy counts once, and the session goes on', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const good: [number[], number] = [[3, 3], 1]
    const cases: [[number[], number][], string[]][] = [
      [[good], []],
      [[good, [[50, 50], 9]], ['update_repeated']],
      [
        [[[Number.NaN, 1], 1], good],
        ['update_not_finite', 'update_repeated'],
      ],
      [[[[1], 1]], ['update_length_mismatch']],
      ...[0, -1, 1.5, 1e15].map((examples): (typeof cases)[number] => [
        [[[50, 50], examples]],
        ['update_examples_invalid'],
      ]),
      // This one never answers, so the round lasts until its timeout.
      [[], []],
    ]
    const told: Promise<string[]>[] = []
    for (const [at, [updates]] of cases.entries())
      told.push(scripted(await scene.agent(`device-${at}`, hub), hub, updates))
    const options = { ...scene.role(hub), ...terms, targetParticipants: cases.length }
    assert.deepEqual((await runSession(hub, options)).weights, Float32Array.of(3, 3))
    assert.deepEqual(
      await Promise.all(told),
      cases.map(([, reasons]) => reasons),
    )
  }))

test('a session that lacks participants fails with the reasons, also on the devices', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const phone = await scene.agent('phone', hub)
    const device = () => ({ ...charged, isMetered: true })
    const failure = {
      code: 'LEARNING_SWARM_FAILED',
      message: /fewer than 2 participants in 3 attempts \(1 joined, 1 connection_metered\)/,
    }
    const options = { ...scene.role(phone, hub), train: adding(1), device }
    await Promise.all([
      assert.rejects(joinSession(phone, options), failure),
      assert.rejects(runSession(hub, { ...scene.role(hub), ...terms }), failure),
    ])
  }))

test('a device ends with an error if it is refused, its training throws, or it hears nothing', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const [phone, other] = [await scene.agent('phone', hub), await scene.agent('other', hub)]
    const options = { ...scene.role(phone, hub), train: adding(1) }
    const stranger = { ...scene.role(other, hub), train: adding(1) }
    await assert.rejects(joinSession(phone, { ...options, patienceSec: 5 }), /silent for 5 s/)
    const running = runSession(hub, {
      ...scene.role(hub),
      ...terms,
      targetParticipants: 1,
      minParticipants: 1,
      admits: (agent) => agent === phone.id,
    })
    await assert.rejects(joinSession(other, stranger), /not admitted/)
    await assert.rejects(joinSession(other, { ...stranger, sessionId: 'x' }), /another session/)
    const train = () => Promise.reject(new Error('out of memory'))
    await assert.rejects(joinSession(phone, { ...options, train }), /out of memory/)
    assert.equal((await joinSession(phone, options)).status, 'finished')
    await running
  }))

test('a device takes tasks and the end only from the agent that it has joined', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const phone = await scene.agent('phone', hub)
    const other = await scene.agent('other', phone)
    const joined = joinSession(phone, { ...scene.role(phone, hub), train: adding(1) })
    const end = { kind: 'end', status: 'finished', rounds: 1, roundMs: 1 } as const
    const forged = encodeMessage({ ...end, weights: new Uint8Array(8), sessionId: 'test', id: '1' })
    await assert.rejects(other.request(phone.id, 'coordination', forged), /another coordinator/)
    await runSession(hub, { ...scene.role(hub), ...terms, minParticipants: 1 })
    assert.deepEqual((await joined).weights, Float32Array.of(1, 1))
  }))

test('a device clips its change and adds noise before the update leaves it', () =>
  Scene.play(async (scene) => {
    verifies('R243')
    const hub = await scene.agent('hub')
    const phone = await scene.agent('phone', hub)
    const one = { targetParticipants: 1, minParticipants: 1, weights: new Float32Array(10_000) }
    const [{ weights }] = await Promise.all([
      runSession(hub, { ...scene.role(hub), ...terms, ...one }),
      joinSession(phone, { ...scene.role(phone, hub), train: adding(50), clip: 200, noise: 0.005 }),
    ])
    // A norm of 200 is 2 for each weight, and the noise has a deviation of 1.
    const mean = weights.reduce((sum, weight) => sum + weight) / weights.length
    const variance = weights.reduce((sum, weight) => sum + (weight - mean) ** 2, 0) / weights.length
    assert.ok(Math.abs(mean - 2) < 0.06 && Math.abs(variance - 1) < 0.1, `${mean} ${variance}`)
  }))

test('a coordinator and a beacon that restart in a round go on, and no phone trains twice', () =>
  Scene.play(async (scene) => {
    verifies('R239')
    const hub = await scene.agent('hub')
    const beacon = await scene.agent('beacon', hub)
    const [stop, restarted] = [new AbortController(), Promise.withResolvers<void>()]
    const trained: string[] = []
    const join = async (name: string, above: NodeAgent, step: number, examples: number) => {
      const agent = await scene.agent(name, above)
      return await joinSession(agent, {
        ...scene.role(agent, above),
        train: async (weights, task) => {
          trained.push(`${name} ${task.round}`)
          if (name === 'b' && task.round === 2) {
            stop.abort(new Error('stopped'))
            await restarted.promise
          }
          return await adding(step, examples)(weights, task)
        },
      })
    }
    const phones = [join('a', beacon, 1, 1), join('b', beacon, 2, 3), join('c', hub, 8, 4)]
    const config = { strategy: 'fedavgm' } as const
    const atHub = { ...scene.role(hub), ...terms, maxRounds: 3, config, store: memoryStore() }
    const atBeacon = { ...scene.role(beacon, hub), minParticipants: 2, store: memoryStore() }
    const { signal } = stop
    await Promise.all([
      assert.rejects(runSession(hub, { ...atHub, signal }), /stopped/),
      assert.rejects(runBeacon(beacon, { ...atBeacon, signal }), /stopped/),
    ])
    const again = [runSession(hub, atHub), runBeacon(beacon, atBeacon)]
    scene.simulation.schedule(5_000, restarted.resolve)
    const optimiser = new ServerOptimiser(config)
    let flat: Float32Array = terms.weights
    for (let round = 1; round <= 3; round += 1)
      flat = optimiser.step(
        flat,
        flat.map((weight) => weight + (1 + 2 * 3 + 8 * 4) / 8),
      )
    for (const { weights } of await Promise.all([...again, ...phones]))
      assert.deepEqual(weights, flat)
    assert.deepEqual([trained.length, new Set(trained).size], [9, 9])
    assert.deepEqual((await runSession(hub, atHub)).weights, flat)
    const longer = { ...atHub, weights: new Float32Array(3) }
    await assert.rejects(runSession(hub, longer), /has 2 weights/)
    await atHub.store.put('test/progress', new Uint8Array(40))
    await assert.rejects(runSession(hub, atHub), /is damaged/)
  }))

test('options that cannot work are refused at once', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const phone = await scene.agent('phone', hub)
    const code = /^LEARNING_(OPTION|WEIGHTS)_INVALID$/
    for (const wrong of [
      { sessionId: '../up' },
      { roundTimeoutSec: Number.POSITIVE_INFINITY },
      { minParticipants: 3 },
      { weights: Float32Array.of(Number.NaN) },
      { config: { strategy: 'fedbuff' as const } },
      { config: { limits: { batteryMin: 30 } } },
    ])
      await assert.rejects(runSession(hub, { ...scene.role(hub), ...terms, ...wrong }), { code })
    const options = { ...scene.role(phone, hub), train: adding(1) }
    for (const wrong of [{ noise: 1 }, { clip: 0 }, { coordinator: 'hub' }, { patienceSec: 0 }])
      await assert.rejects(joinSession(phone, { ...options, ...wrong }), { code })
  }))

test('an option that is misspelt or misplaced is refused by its name', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const run = (wrong: object) => runSession(hub, { ...scene.role(hub), ...terms, ...wrong })
    await assert.rejects(run({ limits: {} }), /runSession has no option "limits"/)
    await assert.rejects(run({ config: { batteryMin: 1 } }), /config has no option "batteryMin"/)
    await assert.rejects(run({ config: { limits: { batterymin: 1 } } }), /no option "batterymin"/)
    const options = { ...scene.role(hub), train: adding(1), Clip: 1 }
    await assert.rejects(joinSession(hub, options), /joinSession has no option "Clip"/)
    await assert.rejects(runBeacon(hub, options), /runBeacon has no option "train"/)
    await assert.rejects(trainByGossip(hub, { liar: 1 } as never), /no option "liar"/)
  }))

test('a device that reports nothing meets no limit, and a second run says that its result was stored', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const [silent, able] = [await scene.agent('silent', hub), await scene.agent('able', hub)]
    const options = {
      ...scene.role(hub),
      ...terms,
      minParticipants: 1,
      store: memoryStore(),
      config: { limits: { batteryMin: 0.3 } },
    }
    const [result] = await Promise.all([
      runSession(hub, options),
      joinSession(silent, { ...scene.role(silent, hub), train: adding(9) }),
      joinSession(able, { ...scene.role(able, hub), train: adding(1), device: () => charged }),
    ])
    assert.deepEqual([result.weights[0], result.resumedAfter], [1, undefined])
    assert.deepEqual(scene.told(silent), ['1 battery_low'])
    const again = await runSession(hub, { ...options, weights: Float32Array.of(7, 7) })
    assert.deepEqual([again.weights[0], again.resumedAfter], [1, 1])
  }))
