// The versions of Myelin that peers tell each other.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { acceptSession, defaultAbilities, dialSession, Releases } from '@myelin/session'
import { verifies } from '@myelin/testkit'
import { encodeHello } from '../src/handshake/handshake-payload.ts'
import { connect, type Party, party, until, wire } from './pair.ts'
import { helloOf, rogueHello, rogueResponder } from './rogue.ts'

const abilities = { ...defaultAbilities, extensions: ['release'] } as const

function running(release: string): Party {
  return party({ abilities, releases: new Releases(release) })
}

function heard(by: Party, of: Party): string | undefined {
  return by.environment.releases?.of(of.keys.agent)
}

/** When the answer is there, both sides have read the first record of the other. */
async function talk(alice: Party, bob: Party): Promise<void> {
  bob.onMessage = (message) => message.reply(message.payload)
  const { near } = await connect(alice, bob)
  await near.request('echo', Uint8Array.of(1))
  await near.close()
}

test('both sides learn the release of the other', async () => {
  const [alice, bob] = [running('0.5.0'), running('1.10.3-rc.1')]
  await talk(alice, bob)
  assert.deepEqual([heard(alice, bob), heard(bob, alice)], ['1.10.3-rc.1', '0.5.0'])
})

test('a peer that stops telling its release is unknown again', async () => {
  for (const isCalled of [true, false]) {
    const [alice, bob] = [running('0.5.0'), running('0.6.0')]
    await talk(alice, bob)
    const earlier = party({ keys: bob.keys, record: () => bob.record })
    await (isCalled ? talk(alice, earlier) : talk(earlier, alice))
    assert.equal(heard(alice, bob), undefined)
  }
})

test('a text that is no version is not kept', async () => {
  const texts = ['', '0.2', '0.5.0\n', '0.5.0 run this', '\x1b[2J1.0.0', `0.5.0-${'x'.repeat(17)}`]
  for (const text of texts) {
    const [alice, bob] = [running('0.5.0'), running(text)]
    await talk(alice, bob)
    assert.equal(heard(alice, bob), undefined, text)
  }
})

test('a side that is reached over a hidden path agrees to no release', async () => {
  for (const [transport, side] of [
    ['onion', 0],
    ['onion', 1],
    ['dark', 0],
    ['dark', 1],
  ] as const) {
    const [alice, bob] = [running('0.5.0'), running('0.5.0')]
    const ends = await wire()
    Object.assign(ends[side], { transport })
    const [near] = await Promise.all([
      dialSession(ends[0], alice.environment, { handlers: alice.handlers }),
      acceptSession(ends[1], bob.environment, { handlers: bob.handlers }),
    ])
    assert.equal(near.agreement.extensions, undefined)
    await near.close()
    await until(() => bob.ended.length > 0)
    assert.deepEqual([heard(alice, bob), heard(bob, alice)], [undefined, undefined])
  }
})

test('a peer that is refused is told no release', async () => {
  const alice = running('0.5.0')
  const bob = party({
    abilities,
    releases: new Releases('0.5.0'),
    authorize: () => ({ isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }),
  })
  await assert.rejects(connect(alice, bob))
  assert.equal(heard(alice, bob), undefined)
})

/** Up to 0.4.0, agents know only version 1. */
function released(release: string): Party {
  return party({ abilities: { ...abilities, versionMax: 1 }, releases: new Releases(release) })
}

test('agents agree on version 2, and on version 1 with one of 0.4.0', async () => {
  verifies('R035')
  const [alice, bob, earlier] = [running('0.5.0'), running('0.5.0'), released('0.4.0')]
  const version = async (one: Party, other: Party) =>
    (await connect(one, other)).near.agreement.version
  assert.deepEqual(
    [await version(alice, bob), await version(alice, earlier), await version(earlier, alice)],
    [2, 1, 1],
  )
})

test('a peer before 0.4.0 is refused before its session opens, and both sides name the upgrade', async () => {
  for (const isCalled of [true, false]) {
    const [alice, old] = [running('0.5.0'), released('0.3.0')]
    const [caller, called] = isCalled ? [alice, old] : [old, alice]
    const ends = await wire()
    const opened = () => assert.fail('the session has opened')
    const handlersOf = (one: Party) => ({ ...one.handlers, ...(one === alice && { opened }) })
    const dialing = dialSession(ends[0], caller.environment, { handlers: handlersOf(caller) })
    const accepting = acceptSession(ends[1], called.environment, { handlers: handlersOf(called) })
    const [ours, theirs] = isCalled ? [dialing, accepting] : [accepting, dialing]
    // As the caller, the old agent has opened its session before it is refused.
    const ending = theirs.then(async () => {
      await until(() => old.ended.length > 0)
      throw old.ended[0]
    })
    const code = 'SESSION_VERSION'
    const message = `${old.keys.agent} runs Myelin 0.3.0; upgrade it to 0.4.0 or later`
    await Promise.all([
      assert.rejects(ours, { code, message }),
      assert.rejects(ending, { code, message: /your Myelin 0\.3\.0 is too old; upgrade it/ }),
    ])
  }
})

test('a peer without request notes is refused in the handshake', async () => {
  const [alice, old] = [running('0.5.0'), party()]
  const refusal = { code: 'SESSION_VERSION', message: /0\.1\.0; upgrade it to 0\.4\.0/ }
  const hello = encodeHello(helloOf(old, { suites: [18, 17, 2, 1] }))
  await assert.rejects((await rogueHello(old, alice, hello)).accepting, refusal)
  const [near, far] = await wire()
  const dialing = dialSession(near, alice.environment, { handlers: alice.handlers })
  await Promise.all([assert.rejects(dialing, refusal), rogueResponder(old, far, { suite: 18 })])
})

test('a failure has its reason only in version 2, because version 1 takes all of it for text', async () => {
  for (const [alice, reason] of [
    [released('0.4.0'), undefined],
    [running('0.5.0'), 'busy'],
  ] as const) {
    const bob = running('0.5.0')
    bob.onMessage = (message) => message.fail(7, 'not now', { reason: 'busy' })
    const { near } = await connect(alice, bob)
    const error = await near.request('echo', Uint8Array.of(1)).catch((thrown) => thrown)
    assert.deepEqual([error.remoteMessage, error.reason], ['not now', reason])
    await near.close()
  }
})
