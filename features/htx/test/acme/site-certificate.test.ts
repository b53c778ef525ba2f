// When a site asks its authority, in virtual time and with a restart before each step.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { readPauseMs } from '../../src/feature/acme/acme-resource.ts'
import { dayMs, hourMs, json, minuteMs, problem, ScriptedAuthority } from './scripted-authority.ts'

const firstId = 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE'

function suggestion(startMs: number, endMs: number, wait = '21600') {
  const [start, end] = [startMs, endMs].map((ms) => new Date(ms).toISOString())
  return json({ suggestedWindow: { start, end } }, { 'retry-after': wait })
}

/** An authority that has issued one certificate, which is due. */
async function withDueCertificate(): Promise<ScriptedAuthority> {
  const authority = new ScriptedAuthority()
  authority.script.renewal = () => problem(404, 'malformed')
  await authority.run(0)
  authority.clock.skew(61 * dayMs)
  return authority
}

for (const path of ['directory', 'account', 'new', 'finish'])
  test(`Retry-After of a refusal holds across restarts and new settings: ${path}`, async () => {
    const authority = new ScriptedAuthority()
    authority.script[path] = () => problem(429, 'rateLimited', { 'retry-after': '7200' })
    const { trouble } = await authority.run(2 * hourMs - 1000)
    await (await authority.open({ acmePort: 1 })).look()
    assert.equal(authority.of('directory').length, 1)
    assert.match(
      trouble?.says ?? '',
      /^it says rateLimited; the next attempt is at 2023-11-15 00:13:20/,
    )
    assert.doesNotMatch(trouble?.mend ?? '', /port/)
    authority.script = {}
    const site = await authority.run(1000)
    assert.ok(site.identity !== undefined && site.trouble === undefined)
  })

test('a date in Retry-After counts by the clock of the authority, in each form of HTTP', () => {
  const dates = [
    'Sun, 06 Nov 1994 08:49:37 GMT',
    'Sunday, 06-Nov-94 08:49:37 GMT',
    'Sun Nov  6 08:49:37 1994',
  ]
  for (const date of dates)
    assert.equal(readPauseMs(date, 0, 'Sun, 06 Nov 1994 08:49:00 GMT'), 37_000)
  for (const odd of ['-1', '1.5', '']) assert.equal(readPauseMs(odd, 0), 0)
})

test('a short Retry-After within an order does not cost the order', async () => {
  const authority = new ScriptedAuthority()
  const busy = [problem(503, 'serverInternal', { 'retry-after': '3' })]
  authority.script.finish = () => busy.pop()
  const site = await authority.open()
  let isDone = false
  void site.look().then(() => {
    isDone = true
  })
  while (!isDone) await authority.clock.advance(authority.clock.timersPending > 1 ? 1000 : 0)
  const [first = 0, second = 0] = authority.of('finish').map(({ atMs }) => atMs)
  assert.deepEqual([second - first, authority.of('new').length, site.trouble], [3000, 1, undefined])
})

test('orders that fail are four in the first hour, and then fewer each day', async () => {
  const authority = new ScriptedAuthority()
  authority.script.order = () => json({ status: 'invalid', error: { detail: 'no such name' } })
  assert.match((await authority.run(hourMs)).trouble?.says ?? '', /^no such name/)
  assert.equal(authority.of('new').length, 4)
  await authority.run(dayMs / 2)
  assert.equal(authority.of('new').length, 6)
  await (await authority.open({ acmePort: 1 })).look()
  assert.equal(authority.of('new').length, 7, 'other settings may have mended it')
})

test('an order in which the agent stops counts as an attempt', async () => {
  const authority = new ScriptedAuthority()
  for (let start = 0; start < 3; start += 1) {
    const stop = new AbortController()
    authority.script.new = () => void stop.abort()
    await (await authority.open({ signal: stop.signal })).look()
  }
  assert.equal(authority.of('new').length, 1)
})

test('a clock that is set back makes no wait longer', async () => {
  const authority = new ScriptedAuthority()
  authority.script.new = () => problem(429, 'rateLimited', { 'retry-after': '600' })
  await authority.run(0)
  authority.clock.skew(-365 * dayMs)
  authority.script = {}
  assert.ok((await authority.run(10 * minuteMs)).identity)
})

test('a damaged schedule keeps no site from its certificate', async () => {
  for (const text of ['', 'null', '[]', '{"orderMs":1e99}']) {
    const authority = new ScriptedAuthority()
    await authority.store.put('htx-acme.json', utf8Encode(text))
    assert.ok((await authority.run(0)).identity)
  }
})

for (const [days, dueDays] of [
  [90, 60],
  [6, 3],
] as const)
  test(`without advice, a certificate for ${days} days is renewed after ${dueDays}`, async () => {
    const authority = new ScriptedAuthority()
    authority.lifeMs = days * dayMs
    await authority.run(0)
    authority.clock.skew(dueDays * dayMs - minuteMs)
    await authority.run(2 * minuteMs)
    const [first, second] = authority.of('new')
    assert.equal((second?.atMs ?? 0) - (first?.atMs ?? 0), dueDays * dayMs)
    assert.equal(second?.payload.replaces, undefined)
  })

test('a certificate is renewed in the suggested window, and the order names it', async () => {
  const authority = new ScriptedAuthority()
  const startMs = authority.clock.wallMs() + 7 * hourMs
  authority.script.renewal = () => suggestion(startMs, startMs + hourMs)
  await authority.run(0)
  while (authority.of('new').length < 2 && authority.clock.wallMs() < startMs + dayMs)
    await authority.run(hourMs)
  const { atMs = 0, payload } = authority.of('new')[1] ?? {}
  assert.ok(atMs >= startMs && atMs <= startMs + hourMs + 1000)
  assert.equal(payload?.replaces, firstId)
  const [one = 0, two = 0, ...more] = authority.of(`renewal/${firstId}`).map(({ atMs }) => atMs)
  assert.deepEqual([two - one, more], [6 * hourMs, []])
})

test('a window that is upside down or after the end lets no certificate expire', async () => {
  for (const [from, until, dueDays] of [
    [2, 1, 60],
    [100, 101, 81],
  ] as const) {
    const authority = new ScriptedAuthority()
    const nowMs = authority.clock.wallMs()
    authority.script.renewal = () => suggestion(nowMs + from * dayMs, nowMs + until * dayMs)
    await authority.run(0)
    authority.clock.skew(dueDays * dayMs - minuteMs)
    await authority.run(2 * minuteMs)
    assert.equal(authority.of('new')[1]?.atMs, nowMs + dueDays * dayMs)
  }
})

test('an authority that wants each certificate renewed at once gets few orders', async () => {
  const authority = new ScriptedAuthority()
  authority.script.renewal = () => suggestion(0, 1000)
  await authority.run(hourMs)
  assert.equal(authority.of('new').length, 5)
})

test('an authority whose certificates last for seconds does not get an order each second', async () => {
  const authority = new ScriptedAuthority()
  authority.lifeMs = 4000
  await authority.run(2 * minuteMs)
  assert.ok(authority.of('new').length <= 23, `${authority.of('new').length} orders`)
})

for (const refusal of [problem(409, 'alreadyReplaced'), problem(404, 'malformed')])
  test(`an order is repeated without the old certificate after ${refusal.status}`, async () => {
    const authority = await withDueCertificate()
    authority.script.new = ({ replaces }) => (replaces === undefined ? undefined : refusal)
    assert.equal((await authority.run(0)).trouble, undefined)
    assert.deepEqual(
      authority.of('new').map(({ payload }) => payload.replaces),
      [undefined, firstId, undefined],
    )
  })

test('an account that is forgotten during an order is opened again', async () => {
  const authority = new ScriptedAuthority()
  const refusals = [problem(400, 'accountDoesNotExist')]
  authority.script.finish = () => refusals.pop()
  assert.ok((await authority.run(0)).identity)
  assert.equal(authority.of('account').length, 2)
})

test('a certificate that cannot be stored is used, and stored later', async () => {
  const authority = new ScriptedAuthority()
  let isFull = true
  const site = await authority.open({
    store: {
      get: (path) => authority.store.get(path),
      put: (path, bytes) =>
        isFull ? Promise.reject(new Error('no space')) : authority.store.put(path, bytes),
    },
  })
  await site.look()
  assert.match(site.trouble?.says ?? '', /cannot be stored \(no space\)/)
  isFull = false
  await site.look()
  assert.equal((await authority.open()).identity?.cert, site.identity?.cert)
  assert.deepEqual([site.trouble, authority.of('new').length], [undefined, 1])
})

test('a certificate that begins later leaves the valid one in use until then, also after a restart', async () => {
  const authority = await withDueCertificate()
  authority.aheadMs = 12 * hourMs
  const site = await authority.open()
  const old = site.identity?.cert
  await site.look()
  const sites = [site, await authority.run(12 * hourMs - 1000)]
  for (const { identity } of sites) assert.equal(identity?.cert, old)
  authority.clock.skew(1000)
  for (const { identity } of sites) assert.ok(identity !== undefined && identity.cert !== old)
  assert.equal(authority.of('new').length, 2)
})
