// A wallet with damaged records, and one that cannot fetch for an hour.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { type Credential, type CredentialScheme, dayMs } from '@myelin/bbs'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import type { CredentialHost } from '../src/feature/ports.ts'
import { walletName } from '../src/feature/settings.ts'
import { Wallet } from '../src/feature/wallet.ts'

const slow = { tags: ['slow'] }
const day = 20_000
const held = { network: '1'.repeat(36), day, capabilities: 1, publicKey: 'AQ', signature: 'AQ' }

/** The agent has not enrolled, so each fetch fails at once. */
async function walletWith(stored: unknown, seed = 'wallet') {
  const [clock, store, logged] = [new VirtualClock(day * dayMs), memoryStore(), [] as number[]]
  await store.put(
    walletName,
    Buffer.from(typeof stored === 'string' ? stored : JSON.stringify(stored)),
  )
  const host = {
    clock,
    home: { store },
    random: new SeededRandom(seed),
    logger: { log: () => logged.push(clock.wallMs()) },
  }
  const scheme = {
    load() {},
    isCredential: ({ signature }: Credential) => signature[0] === 1 || assert.fail(),
  }
  const wallet = new Wallet(
    host as unknown as CredentialHost,
    scheme as unknown as CredentialScheme,
  )
  assert.equal(await wallet.load(), true)
  return { clock, wallet, logged }
}

test('what is damaged is never shown, and hides no good credential', slow, async () => {
  const damaged = [
    null,
    ...[
      { shownFromMs: 'now' },
      { shownFromMs: null },
      { capabilities: 256 },
      { signature: 'Ag' },
    ].map((part) => ({ ...held, ...part })),
  ]
  for (const stored of ['', '[{', held, damaged]) {
    const { wallet } = await walletWith(stored)
    assert.throws(() => wallet.toShow(day), /no credential for today/)
  }
  assert.equal((await walletWith([...damaged, held])).wallet.toShow(day).day, day)
})

test('the wait of a new credential outlasts a restart, to the millisecond', slow, async () => {
  const { clock, wallet } = await walletWith([{ ...held, shownFromMs: day * dayMs + 60_001 }])
  assert.throws(() => wallet.toShow(day), /wait 2 min/)
  clock.skew(60_000)
  assert.throws(() => wallet.toShow(day), /wait 1 min/)
  clock.skew(1)
  assert.equal(wallet.toShow(day).day, day)
})

test('a machine that has slept notices within a minute, and warns once', slow, async () => {
  const { clock, wallet, logged } = await walletWith([held])
  wallet.keep()
  clock.skew(3 * dayMs)
  await clock.advance(3_600_000)
  assert.deepEqual(logged, [(day + 3) * dayMs + 60_000])
  assert.throws(() => wallet.toShow(day + 3), /the last fetch has failed: .*myelin enrol/)
  await wallet[Symbol.asyncDispose]()
  assert.equal(clock.timersPending, 0)
})
