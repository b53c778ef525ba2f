// The versions of Myelin that peers tell each other.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { acceptSession, defaultAbilities, dialSession, Releases } from '@myelin/session'
import { connect, type Party, party, until, wire } from './pair.ts'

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
  const [alice, bob] = [running('0.2.0'), running('1.10.3-rc.1')]
  await talk(alice, bob)
  assert.deepEqual([heard(alice, bob), heard(bob, alice)], ['1.10.3-rc.1', '0.2.0'])
})

test('a peer that goes back to a release without the extension is unknown again', async () => {
  for (const isCalled of [true, false]) {
    const [alice, bob] = [running('0.2.0'), running('0.3.0')]
    await talk(alice, bob)
    const earlier = party({ keys: bob.keys, record: () => bob.record })
    await (isCalled ? talk(alice, earlier) : talk(earlier, alice))
    assert.equal(heard(alice, bob), undefined)
  }
})

test('a text that is no version is not kept', async () => {
  const texts = ['', '0.2', '0.2.0\n', '0.2.0 run this', '\x1b[2J1.0.0', `0.2.0-${'x'.repeat(17)}`]
  for (const text of texts) {
    const [alice, bob] = [running('0.2.0'), running(text)]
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
    const [alice, bob] = [running('0.2.0'), running('0.2.0')]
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
  const alice = running('0.2.0')
  const bob = party({
    abilities,
    releases: new Releases('0.2.0'),
    authorize: () => ({ isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }),
  })
  await assert.rejects(connect(alice, bob))
  assert.equal(heard(alice, bob), undefined)
})

test('0.2.0 is told from the first build of 0.3.0 with the same number by its handshake', async () => {
  const withProofs = (release: string) =>
    party({ abilities, releases: new Releases(release), postQuantum: () => undefined })
  for (const isCalled of [true, false]) {
    const alice = withProofs('0.3.0')
    const peers = [running('0.2.0'), withProofs('0.2.0'), running('0.3.0')]
    for (const peer of peers) await (isCalled ? talk(alice, peer) : talk(peer, alice))
    const legacy = peers.map(({ keys }) => alice.environment.releases?.isLegacy(keys.agent))
    assert.deepEqual(legacy, [true, false, false])
  }
})
