import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import { PageAccess } from '../src/page-access.ts'

const slow = { tags: ['slow'] }
const newAccess = () => new PageAccess(new VirtualClock(), new SeededRandom('access'))

test(
  'the 17th link replaces the oldest, and codes and keys do not stand for each other',
  slow,
  () => {
    const access = newAccess()
    const [oldest = '', next = ''] = Array.from({ length: 17 }, () => access.invite())
    assert.deepEqual([access.enter(oldest), access.admits(next)], [undefined, false])
    assert.equal(access.enter(access.enter(next) ?? assert.fail()), undefined)
  },
)

test('the 33rd page signs out the one that was idle longest', slow, () => {
  const access = newAccess()
  const enter = () => access.enter(access.invite()) ?? assert.fail()
  const keys = Array.from({ length: 32 }, enter)
  access.admits(keys[0]!)
  keys.push(enter())
  assert.deepEqual(
    keys.flatMap((key, at) => (access.admits(key) ? [] : at)),
    [1],
  )
})
