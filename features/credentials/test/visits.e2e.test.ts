// Anonymous visits between whole agents.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeCredential } from '@myelin/authority/anonymous'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { dayOf } from '@myelin/bbs'
import { can, some, visitScene } from '@myelin/fixtures/certificates/credential-scene'
import { issuingAuthority } from '@myelin/fixtures/certificates/issuing-authority'
import type { AgentId } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { localControl } from '../../../runtime/daemon/src/control/local-control.ts'
import { credentials } from '../src/feature/index.ts'
import { Wallet } from '../src/feature/wallet.ts'

verifies('R199')

const predicting = { show: ['forward-propagation'] } as const

test('a visitor gets exactly what it shows', async (t) => {
  await using scene = await visitScene()
  const { ann, eva, logged } = scene
  const { credentials: own } = ann.network
  eva.handle('upload', async function* ({ payload }) {
    yield* [payload, payload]
  })
  eva.handleStream('upload', async (stream) => {
    for await (const chunk of stream) stream.write(chunk.slice())
    stream.finish()
  })

  await t.test('one visit carries requests, streamed answers and streams', async () => {
    await using visit = await own.visit('eva', { show: ['weight-sync', 'forward-propagation'] })
    const { payload, from } = await visit.request('predict', new Uint8Array(300_000))
    assert.deepEqual(
      [utf8Decode(payload as Uint8Array), from],
      ['forward-propagation,weight-sync', eva.id],
    )
    assert.equal((await Array.fromAsync(visit.requestStream('upload', some))).length, 2)
    const stream = visit.stream('upload')
    stream.write(some)
    stream.finish()
    assert.deepEqual(Buffer.concat(await Array.fromAsync(stream)), Buffer.from(some))
  })

  await t.test('what needs another capability or none is refused, also the own types', async () => {
    const reached: string[] = []
    eva.handle('*', ({ type }) => void reached.push(type))
    const { rules } = eva.security.access.guard
    eva.security.access.guard.replaceRules({ ...rules, requires: { 'threshold-call': 0x01 } })
    await using visit = await own.visit('eva', predicting)
    const incapable = { code: 'FABRIC_INCAPABLE' }
    for (const type of ['upload', 'tune', 'data', 'echo', 'threshold-call'])
      await assert.rejects(visit.request(type, some), incapable)
    await assert.rejects(Array.fromAsync(visit.requestStream('upload', some)), incapable)
    for (const type of ['upload', 'tunnel', 'onion', 'onion-visit'])
      await assert.rejects(Array.fromAsync(visit.stream(type)), { code: 'SESSION_STREAM_RESET' })
    assert.deepEqual(reached, [])
    assert.equal(eva.peers().length, 4)
    assert.equal(eva.trust.size, 4)
    await visit.request('predict', some)
  })

  await t.test('all that is logged of two visits shares no identifier', async () => {
    eva.handle('tune', () => assert.fail('this is logged with its sender'))
    for (const { name, security } of [ann, eva])
      await security.certificates.enrol(await scene.served.token(name, [...can, 'backpropagation']))
    await own.fetch()
    const identifiers = async () => {
      logged.length = 0
      await using visit = await own.visit('eva', { show: ['backpropagation'] })
      await assert.rejects(visit.request('tune', some), { code: 'FABRIC_HANDLER_FAILED' })
      // The mesh goes on talking about its members.
      const lines = logged.filter(({ event }) => !/^(?:mesh|discovery)/.test(event))
      for (const wanted of ['visit-admitted', 'handler-failed'])
        assert.ok(lines.some(({ event }) => event === wanted))
      return new Set(JSON.stringify(lines).match(/\w{20,}|127\.0\.0\.1|\bann\b/g))
    }
    const [first, second] = [await identifiers(), await identifiers()]
    const both = new Set([...first, ...second])
    assert.deepEqual([first.size, second.size, both.size], [1, 1, 2])
    for (const id of both as Set<AgentId>) {
      assert.equal(eva.trust.get(id), undefined)
      await eventually(() => eva.network.credentials.shownBy(id) === undefined)
    }
  })

  await t.test('a command gets each value of an answer, and its input is checked', async () => {
    await using control = localControl({ agent: ann, clock: scene.clock })
    const params = {
      to: 'eva',
      type: 'upload',
      payload: Uint8Array.of(1, 2, 3),
      show: ['weight-sync'],
    }
    const ask = async (change = {}) =>
      await Array.fromAsync(await control.follow('request-anonymously', { ...params, ...change }))
    const answer = { from: eva.id, type: 'upload', payload: Uint8Array.of(1, 2, 3) }
    assert.deepEqual(await ask(), [answer, answer])
    await assert.rejects(ask({ type: 'onion-visit' }), { code: 'NODE_CONTROL' })
    await assert.rejects(ask({ type: 'forward-data' }), /does not fit/)
    assert.match((await control.call('credential-fetch', {})).key, /^[0-9a-f]{192}$/)
  })

  await t.test('a visit that cannot begin says why', async () => {
    const show = (...names: string[]) => own.visit('eva', { show: names as never })
    await assert.rejects(show('compression'), { code: 'CREDENTIAL_MISSING' })
    await assert.rejects(show('real-time'), /accepts only forward-propagation, backp/)
    for (const names of [[], ['toString']])
      await assert.rejects(show(...names), { code: 'CREDENTIAL_OPTION' })
    await assert.rejects(own.visit(ann.id, predicting), /cannot visit itself/)
    await assert.rejects(own.visit('ben', predicting), /it has to set credentials.accept/)
    await assert.rejects(scene.ben.network.credentials.visit('eva', predicting), /myelin enrol/)
    const signal = AbortSignal.abort(new Error('stopped'))
    await assert.rejects(own.visit('eva', { ...predicting, signal }), /stopped/)
  })

  await t.test(
    'a removed peer is listed, and the feature does not end while it is set',
    async () => {
      const { remaining } = await eva.features.forgetPeer(scene.ben.id)
      assert.match(JSON.stringify(remaining), /anonymous visits.*myelin ca revoke/)
      await assert.rejects(eva.features.end(credentials), /empty the setting credentials.accept/)
    },
  )

  await t.test('without enough members for a route, nothing is sent', async () => {
    await scene.cem.close()
    logged.length = 0
    await assert.rejects(own.visit('eva', predicting), { code: 'CREDENTIAL_ROUTE' })
    assert.ok(!logged.some(({ event }) => event.startsWith('visit')))
  })
})

test('a member with a key of its own notices it, and shows nothing', async () => {
  await using scene = await visitScene()
  const { ann, eva, served, logged, clock } = scene
  // The same network under other keys is what an authority would do to follow ann.
  await using two = await issuingAuthority({ clock, network: served.authority.network })
  await ann.security.certificates.enrol(await two.token('ann', ['forward-propagation']))
  const [hers, theirs] = [
    await ann.network.credentials.fetch(),
    await eva.network.credentials.fetch(),
  ]
  assert.notEqual(hers.key, theirs.key)
  await assert.rejects(ann.network.credentials.visit('eva', predicting), { code: 'CREDENTIAL_KEY' })
  assert.ok(!logged.some(({ event }) => event.startsWith('visit')))
})

test('the next day is fetched in advance, and a revoked member ends with its day', async () => {
  await using scene = await visitScene()
  const { ann, eva, served, clock, parts, stores } = scene
  const today = dayOf(clock.wallMs())
  const restarted = async () => {
    const wallet = new Wallet(parts.host, parts.scheme)
    await wallet.load()
    wallet.keep()
    await Promise.all([today, today + 1].map((day) => wallet.settled(day)))
    await wallet[Symbol.asyncDispose]()
    return [today, today + 1].map((day) => wallet.of(day) !== undefined)
  }
  await served.stop()
  assert.deepEqual(await restarted(), [true, false])
  await stores.ann.put('credentials.json', utf8Encode('[{"day":'))
  assert.deepEqual(await restarted(), [false, false])
  await assert.rejects(ann.network.credentials.fetch(), /does not answer/)
  assert.match(JSON.stringify(await ann.features.health()), /the last fetch has failed/)
  await served.restart()
  clock.skipHours(11.1)
  assert.deepEqual(await restarted(), [true, true])

  for (const { serialNumber } of served.authority.validCertificatesOf('ann'))
    await served.authority.revoke(serialNumber)
  await using visit = await ann.network.credentials.visit('eva', predicting)
  await visit.request('predict', some)
  clock.skipHours(25)
  await assert.rejects(visit.request('predict', some), { code: 'FABRIC_CERTIFICATE_EXPIRED' })
  await eva.network.credentials.fetch()
  await assert.rejects(ann.network.credentials.fetch(), /certificate_revoked/)
  await assert.rejects(ann.network.credentials.visit('eva', predicting), /certificate_revoked/)
  assert.match(JSON.stringify(await ann.features.health()), /no credential for today/)
})

test('an authority cannot make a visit follow a fetch', { tags: ['slow'] }, async () => {
  await using scene = await visitScene()
  const { ann, eva, clock, parts } = scene
  clock.skipHours(24)
  await eva.network.credentials.fetch()
  const { today } = parts.wallet
  await assert.rejects(ann.network.credentials.visit('eva', predicting), /no credential for today/)
  await parts.wallet.settled(today)
  assert.equal(parts.wallet.of(today), undefined)

  await using late = new Wallet(parts.host, parts.scheme)
  late.keep()
  await late.settled(today)
  // The delay outlasts a restart.
  await parts.wallet.load()
  clock.skipHours(3 / 60)
  await assert.rejects(ann.network.credentials.visit('eva', predicting), /wait \d+ min/)
  assert.deepEqual(await late.fetch(today), late.toShow(today))
  clock.skipHours(27 / 60)
  await using visit = await ann.network.credentials.visit('eva', predicting)
  await visit.request('predict', some)
})

test('a fetch shortly before midnight also serves the visits after it', {
  tags: ['slow'],
}, async () => {
  await using scene = await visitScene()
  const { ann, clock, parts } = scene
  clock.skipHours(11.9)
  await ann.network.credentials.fetch()
  const tomorrow = parts.wallet.today + 1
  assert.equal(parts.wallet.toShow(tomorrow).day, tomorrow)
})

test('an agent that starts while its authority is away asks again within seconds', async () => {
  await using scene = await visitScene()
  const { served, clock, parts } = scene
  const virtual = new VirtualClock(clock.wallMs())
  await using wallet = new Wallet({ ...parts.host, clock: virtual }, parts.scheme)
  await served.stop()
  wallet.keep()
  await eventually(() => wallet.failure)
  await served.restart()
  await virtual.advance(3_000)
  await wallet.settled(wallet.today)
  assert.equal(wallet.of(wallet.today)?.day, dayOf(clock.wallMs()))
})

test('a credential that the disk has refused is stored later, without another fetch', async () => {
  await using scene = await visitScene()
  const { served, clock, parts } = scene
  const virtual = new VirtualClock(clock.wallMs())
  const written: Uint8Array[] = []
  let isFull = true
  const store = {
    get: (name: string) => parts.host.home.store.get(name),
    put: async (_name: string, bytes: Uint8Array) => {
      if (isFull) throw new Error('the disk is full')
      written.push(bytes)
    },
  }
  const home = { ...parts.host.home, store: store as never }
  await using wallet = new Wallet({ ...parts.host, home, clock: virtual }, parts.scheme)
  wallet.keep()
  assert.match(await eventually(() => wallet.failure), /the disk is full/)
  await served.stop()
  isFull = false
  await virtual.advance(3_000)
  assert.deepEqual([written.length, wallet.failure], [1, undefined])
})

test('a stored credential whose signature is wrong is fetched again', async () => {
  await using scene = await visitScene()
  const { parts, stores } = scene
  const { today } = parts.wallet
  const real = await parts.wallet.fetch(today)
  const changed = encodeCredential({ ...real, capabilities: real.capabilities ^ 0x02 })
  await stores.ann.put('credentials.json', utf8Encode(JSON.stringify([changed])))
  await using wallet = new Wallet(parts.host, parts.scheme)
  assert.equal(await wallet.load(), true)
  assert.equal(wallet.of(today), undefined)
  wallet.keep()
  await wallet.settled(today)
  assert.deepEqual(wallet.of(today), real)
})

test('roles, the policy engine and the settings limit visitors further', async () => {
  let isDenied = false
  const everything = { sends: ['*'], receives: ['*'], publishes: true, subscribes: true }
  const capabilities = ['forward-propagation', 'weight-sync'] as const
  await using scene = await visitScene({
    eva: {
      credentials: { accept: [...capabilities], roles: ['caller', 'proven'], visitsMax: 1 },
      certificates: { attestedRoles: ['proven'], roles: ['caller'], admission: 'accept' },
      policy: {
        member: everything,
        proven: { ...everything, capabilities },
        caller: { ...everything, sends: ['predict'], capabilities },
      },
      policyEngine: { authorize: ({ name }) => (isDenied && name === '' ? 'deny' : 'allow') },
    },
  })
  const visit = () => scene.ann.network.credentials.visit('eva', { show: capabilities })
  await using first = await visit()
  await first.request('predict', some)
  await assert.rejects(first.request('upload', some), { code: 'FABRIC_FORBIDDEN' })
  await assert.rejects(visit(), { message: /too many visitors/, kind: 'recoverable' })
  isDenied = true
  await assert.rejects(visit(), { message: /its policy denies it/, kind: 'protocol' })
})

test('a visit ends after its time, and is not opened again', async () => {
  await using scene = await visitScene({
    eva: { credentials: { accept: ['forward-propagation'], visitMs: 1000 } },
  })
  await using visit = await scene.ann.network.credentials.visit('eva', predicting)
  await eventually(() => !visit.isOpen)
  await assert.rejects(visit.request('predict', some), { code: /^SESSION_/ })
})

test('settings under which visits would be unsafe or impossible are refused', async () => {
  const accept = ['weight-sync'] as const
  const alone = { clock: systemClock, listen: [], discovery: { use: ['static'] } } as const
  const inMesh = { ...alone, mesh: { isOn: true }, nat: { punchHoles: false } }
  await assert.rejects(createAgent({ ...alone, credentials: { accept } }), /needs a mesh/)
  await assert.rejects(
    createAgent({ ...inMesh, credentials: { accept, roles: ['x'] } }),
    /names "x"/,
  )
  const certificates = { admission: 'accept', organizations: ['Example'] } as const
  await assert.rejects(
    createAgent({ ...inMesh, certificates, credentials: { accept } }),
    /get around/,
  )
  await using agent = await createAgent(alone)
  await using other = await createAgent(alone)
  await assert.rejects(agent.network.credentials.visit(other.id, predicting), /--mesh/)
})
