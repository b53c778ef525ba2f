// A year of renewals in a moment: the clock is virtual, the authority is real and in this process.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type CertificateAuthority,
  CertificateKeeper,
  type EnrolmentRemote,
  type HeldCertificate,
} from '@myelin/authority'
import type { Clock } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import {
  agentRequest,
  europeSettings,
  testAuthority,
} from '@myelin/fixtures/certificates/test-authority'
import { certificateProfiles } from '@myelin/identity/x509'
import { eventually, SeededRandom, VirtualClock, verifies } from '@myelin/testkit'

const dayMs = 86_400_000
const hourMs = 3_600_000

/** Renewals that have begun and not ended. */
let renewing = 0

/** The authority without the sockets between. */
function direct(
  authority: CertificateAuthority,
  profile: 'agent' | 'client' | 'server',
  lifetimeMs?: number,
) {
  const rootsOf = () =>
    authority.issuers.all().flatMap((one) => (one.isRoot ? one.certificate : []))
  const remote: EnrolmentRemote = {
    enrol: async ({ key }) => {
      const issued = await authority.issue({
        ...agentRequest(),
        profile,
        lifetimeMs,
        publicKey: key.publicKey,
      })
      assert(issued.ok)
      const roots = rootsOf().map(({ encoded }) => encoded)
      return { ...issued.value, roots, url: 'https://ca.example.org' }
    },
    renew: async ({ current, key }) => {
      const { serialNumber } = current.certificate
      renewing += 1
      const { publicKey } = key
      const issued = await authority.renew(serialNumber, { publicKey }).finally(() => {
        renewing -= 1
      })
      if (!issued.ok) throw new Error(issued.fault)
      return { ...issued.value, roots: current.roots, url: current.url }
    },
  }
  return remote
}

function keeperParts(clock: VirtualClock) {
  return { clock, random: new SeededRandom(7n), store: memoryStore(), followsLists: false }
}

/** Lets time pass in steps, and waits after each for what it began: signing is real work. */
async function pass(clock: VirtualClock, ms: number, stepMs: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += stepMs) {
    await clock.advance(stepMs)
    await new Promise((resolve) => setImmediate(resolve))
    await eventually(() => renewing === 0, { everyMs: 0 })
  }
}

test('a certificate of four minutes is renewed after about two, although it is backdated by five', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const remote = direct(authority, 'agent', 240_000)
  const held: HeldCertificate[] = []
  const events = { certificateChanged: (next: HeldCertificate) => void held.push(next) }
  await using keeper = await CertificateKeeper.open({ ...keeperParts(clock), remote, events })
  await keeper.enrol('token')
  await pass(clock, 90_000, 10_000)
  assert.equal(held.length, 1)
  await pass(clock, 60_000, 10_000)
  await eventually(() => held.length === 2)
})

test('an agent whose clock is far ahead keeps its certificate valid without flooding the authority', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const ahead: Clock = {
    wallMs: () => clock.wallMs() + dayMs,
    monotonicMs: () => clock.monotonicMs(),
    setTimer: clock.setTimer.bind(clock),
    defer: clock.defer.bind(clock),
  }
  const remote = direct(authority, 'agent', 600_000)
  const held: HeldCertificate[] = []
  const events = { certificateChanged: (next: HeldCertificate) => void held.push(next) }
  const parts = { ...keeperParts(clock), clock: ahead, remote, events }
  await using keeper = await CertificateKeeper.open(parts)
  await keeper.enrol('token')
  await pass(clock, 900_000, 10_000)
  assert(clock.wallMs() < (keeper.current?.certificate.notAfterMs ?? 0))
  // One from the enrolment, one at once, and then at most one in each fifth of the lifetime.
  assert(held.length <= 2 + 900 / 120, `${held.length} certificates`)
})

for (const [profile, days, periodDays] of [
  ['server', 90, 400],
  ['client', 365, 1100],
] as const) {
  test(`a ${profile} certificate of ${days} days is renewed at its half, and never runs out`, async () => {
    verifies('R181')
    assert.equal(certificateProfiles[profile].lifetimeMs, days * dayMs)
    const clock = new VirtualClock()
    using authority = await testAuthority({ clock })
    const held: HeldCertificate[] = []
    const events = { certificateChanged: (next: HeldCertificate) => void held.push(next) }
    const parts = keeperParts(clock)
    const remote = direct(authority, profile)
    await using keeper = await CertificateKeeper.open({ ...parts, remote, events })
    await keeper.enrol('token')
    const begun = clock.wallMs()
    for (let day = 0; day < periodDays; day += 5) {
      await pass(clock, 5 * dayMs, 5 * dayMs)
      assert(clock.wallMs() < (keeper.current?.certificate.notAfterMs ?? 0), `day ${day}`)
    }
    const passedDays = (clock.wallMs() - begun) / dayMs
    assert(held.length >= Math.floor(passedDays / (days * 0.6)), `${held.length} certificates`)
    assert(held.length <= 1 + Math.ceil(passedDays / (days * 0.4)), `${held.length} certificates`)
    const keys = new Set(
      held.map(({ certificate }) => Buffer.from(certificate.publicKey).toString('hex')),
    )
    assert.equal(keys.size, held.length)
  })
}

test('an expired certificate is renewed soon after a recovery begins', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const options = { ...keeperParts(clock), remote: direct(authority, 'agent') }
  {
    await using before = await CertificateKeeper.open(options)
    await before.enrol('token')
  }
  await clock.advance(7 * dayMs)
  await using keeper = await CertificateKeeper.open(options)
  const isValid = () => clock.wallMs() < (keeper.current?.certificate.notAfterMs ?? 0)
  await pass(clock, 600_000, 60_000)
  assert.ok(!isValid())
  await authority.recovery.open({ backMs: 8 * dayMs, forMs: dayMs })
  await pass(clock, 90_000, 10_000)
  await eventually(isValid)
})

test('the old certificate stays until the new one is on the disk', async () => {
  verifies('R181')
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const parts = keeperParts(clock)
  let isFull = false
  const store = {
    ...parts.store,
    put: async (key: string, value: Uint8Array) => {
      if (isFull) throw new Error('the disk is full')
      await parts.store.put(key, value)
    },
  }
  const remote = direct(authority, 'agent')
  await using keeper = await CertificateKeeper.open({ ...parts, store, remote })
  const first = await keeper.enrol('token')
  isFull = true
  await pass(clock, 15 * hourMs, hourMs)
  assert.equal(keeper.current?.certificate, first.certificate)
  isFull = false
  await pass(clock, 2 * hourMs, hourMs)
  assert.notEqual(keeper.current?.certificate, first.certificate)
  const reopened = await CertificateKeeper.open({ ...parts, store, remote })
  assert.deepEqual(reopened.current?.chain, keeper.current?.chain)
  await reopened[Symbol.asyncDispose]()
})

for (const offHours of [30, 12, -30])
  test(`a clock that is ${offHours} hours off for one hour costs no renewal`, async () => {
    const clock = new VirtualClock()
    using authority = await testAuthority({ clock })
    let offMs = 0
    // The authority's clock is right.
    const own = {
      wallMs: () => clock.wallMs() + offMs,
      monotonicMs: () => clock.monotonicMs(),
      setTimer: (delayMs: number, callback: () => void) => clock.setTimer(delayMs, callback),
      defer: (callback: () => void) => clock.defer(callback),
    }
    const { enrol, renew } = direct(authority, 'agent')
    const remote: EnrolmentRemote = {
      enrol,
      renew: async (options) => {
        if (offMs !== 0) throw new Error('the new certificate does not hold')
        return await renew(options)
      },
    }
    const parts = { ...keeperParts(clock), clock: own, remote }
    const before = await CertificateKeeper.open(parts)
    const first = await before.enrol('token')
    await before[Symbol.asyncDispose]()
    await pass(clock, 11 * hourMs, hourMs)
    offMs = offHours * hourMs
    await using keeper = await CertificateKeeper.open(parts)
    await pass(clock, hourMs, hourMs / 4)
    offMs = 0
    await pass(clock, 9 * hourMs, hourMs / 4)
    assert.notEqual(keeper.current?.certificate.notAfterMs, first.certificate.notAfterMs)
  })

test('issuers overlap: the next one signs before the old one ends, and no leaf is without a path', {
  tags: ['slow'],
}, async () => {
  verifies('R181')
  const clock = new VirtualClock()
  const lifetimeMs = 60 * dayMs
  using authority = await testAuthority({ clock }, { lifetimeMs })
  const remote = direct(authority, 'agent')
  await using keeper = await CertificateKeeper.open({ ...keeperParts(clock), remote })
  await keeper.enrol('token')
  const signers = new Map<string, number>()
  const begun = clock.wallMs()
  while (clock.wallMs() < begun + 2 * lifetimeMs) {
    await pass(clock, 6 * hourMs, 6 * hourMs)
    await authority.maintain()
    const { chain, certificate } = keeper.current as HeldCertificate
    const issuer = authority.issuers
      .all()
      .find((one) => one.chain[0] && Buffer.compare(one.chain[0], chain[1] as Uint8Array) === 0)
    assert(issuer !== undefined)
    assert(certificate.notAfterMs <= issuer.certificate.notAfterMs)
    assert(clock.wallMs() < certificate.notAfterMs)
    if (!signers.has(issuer.label)) signers.set(issuer.label, (clock.wallMs() - begun) / dayMs)
  }
  // Of 60 days: the next one is made at the half, 30 days later, and takes over in the last sixth, at 50. It was made at
  // 30 and lives to 90, so the third one takes over at 80, and so on.
  const takeovers = [...signers].map(([label, day]) => [label, Math.round(day / 10) * 10])
  const expected = [
    ['europe-1', 0],
    ['europe-2', 50],
    ['europe-3', 80],
    ['europe-4', 110],
  ]
  assert.deepEqual(takeovers, expected)
})

test('an authority lives ten years, and warns where its leaves could outlive an issuer', async () => {
  verifies('R181', 'R190')
  assert.equal(certificateProfiles.root.lifetimeMs, 10 * 365 * dayMs)
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  assert.equal(authority.warnings.length, 0)
  await authority.createIssuer('short', europeSettings({ lifetimeMs: 5 * dayMs }))
  assert.deepEqual(
    authority.warnings.map(({ kind, about }) => [kind, about]),
    [['issuer-too-short', 'short-1']],
  )
  const issued = await authority.issue({ ...agentRequest(), issuer: 'europe' })
  assert(issued.ok)
  await clock.advance(23 * hourMs)
  const kinds = authority.warnings.map(({ kind }) => kind)
  assert(kinds.includes('certificate-ending'), kinds.join())
  assert(kinds.includes('list-ending'), kinds.join())
})
