// Sites that are slow, restart or lie.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { bytesOfNumbers, taskKinds } from '../../../src/tables/training/protocol.ts'
import { type RosterParts, SiteRoster } from '../../../src/tables/training/site-roster.ts'
import { SiteSums } from '../../../src/tables/training/site-sums.ts'
import { type Answer, siteLine } from './site-line.ts'
import { setupOf } from './sites.ts'

const slow = { tags: ['slow'] }
const numbers = (...values: number[]) => bytesOfNumbers(Float64Array.from(values))
const never = () => new Promise<never>(() => {})

/** Of four sites, "a" answers questions as the test says. */
async function rosterWith(answer: Answer, more: Partial<RosterParts> = {}) {
  const seen = { setups: '', payments: 0 }
  const line = siteLine('dcba', (site, task) => {
    if (task.kind === taskKinds.setup) seen.setups += site
    else if (site === 'a') return answer(site, task)
    return numbers(1)
  })
  const parts = { ...line.parts, wanted: 4, isPrivate: false, ...more }
  const roster = new SiteRoster(parts)
  const sums = new SiteSums(roster, parts)
  for (const site of line.present.keys()) await line.register(site)
  sums.setUp(setupOf(['x', 'y']))
  /** Resolves with the sites that are in the sum. */
  const sum = async () => {
    const { sites } = await line.run(
      sums.vectors(
        { kind: 'scores', numbers: new Float64Array() },
        1,
        async () => void seen.payments++,
      ),
    )
    return sites.map(({ agent }) => agent).join('')
  }
  return { ...line, roster, seen, sum }
}

test('sites keep distinct names, and one too many is refused', slow, async () => {
  const { roster, register } = await rosterWith(never, { wanted: 5 })
  for (const site of ['e', 'b']) await register(site, { name: 'a' })
  assert.deepEqual(
    roster.sites.map(({ presence }) => presence.name),
    ['a', 'a-e', 'b', 'c', 'd'],
  )
  await assert.rejects(register('f'), /has its 5 sites already/)
})

test(
  'a site may take long while it makes progress, and each attempt is paid for',
  slow,
  async () => {
    const { clock, present, seen, sum } = await rosterWith(
      (): Promise<Uint8Array> => sleep(clock, 60_000).then(() => numbers(1)),
    )
    assert.deepEqual([await sum(), seen.payments], ['abcd', 1])
    present.set('a', { isStalled: true })
    await assert.rejects(sum(), /4 attempts have failed .*"a".*has not answered within/)
    assert.equal(seen.payments, 5)
  },
)

test('only a site that has restarted gets the setup again', slow, async () => {
  const { register, seen, sum } = await rosterWith(() => numbers(1))
  await sum()
  await register('c', { run: 'second' })
  await sum()
  assert.equal([...seen.setups].sort().join(''), 'abccd')
})

test('unusable numbers end a training, or leave their site out for good', slow, async () => {
  for (const body of [numbers(Number.NaN), numbers(1e100), numbers(1, 1), Uint8Array.of(1)]) {
    const { roster, register, sum } = await rosterWith(() => body)
    await assert.rejects(sum(), /"a" .* has sent unusable numbers/)
    roster.settleFor(3)
    assert.equal(await sum(), 'bcd')
    await assert.rejects(register('a'), /is left out/)
  }
})

test('a site that stays away is done without only if the user allows it', slow, async () => {
  const { roster, present, sum } = await rosterWith(never)
  present.delete('a')
  await assert.rejects(sum(), /"a" .* has been away for 10 s/)
  roster.settleFor(3)
  assert.equal(await sum(), 'bcd')
})

test('with a robust rule, endless progress costs one wait in each round', slow, async () => {
  const { roster, register, notes, seen, sum } = await rosterWith(never, { rule: 'median' })
  roster.settleFor(3)
  assert.deepEqual([await sum(), await sum(), notes.length], ['bcd', 'bcd', 1])
  await register('a')
  roster.readmit()
  assert.deepEqual([await sum(), notes.length, seen.payments], ['bcd', 2, 3])
})

test(
  'with a robust rule, it takes more faults than there can be liars to end a training',
  slow,
  async () => {
    const { present, sum } = await rosterWith(() => numbers(1), { rule: 'median' })
    present.set('a', { fault: 'a lie' })
    await sum()
    present.set('b', { fault: 'no table' })
    await assert.rejects(sum(), /"b" .* has left: no table/)
  },
)
