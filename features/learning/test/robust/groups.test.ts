import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sumGroups } from '../../src/robust/groups.ts'
import { conflictIn } from '../../src/rounds/defences.ts'

/** What becomes of groups that are ready, or lose a member before that. */
const opened = (groups: readonly boolean[], rule?: 'median') =>
  sumGroups(groups, rule, async (isReady, mayOpen) => isReady && (await mayOpen()))

test('no group is unmasked in a round that has to be repeated', async () => {
  assert.deepEqual(await opened([true, true, false], 'median'), [false, false, false])
  assert.deepEqual(await opened([true, false, true, true], 'median'), [true, false, true, true])
  assert.deepEqual(await opened([true]), [true])
})

test('enough groups wait for no slow one', async () => {
  const first = Promise.withResolvers<void>()
  const all = await sumGroups([0, 1, 2, 3], 'median', async (at, mayOpen) => {
    if (at === 3) await first.promise
    return await mayOpen().finally(first.resolve)
  })
  assert.deepEqual(all, [true, true, true, true])
})

test('masked groups take no sample of the workers', () => {
  const plan = { workers: 12, isPrivate: true, rule: 'median', sample: 9 } as const
  assert.match(`${conflictIn('model', plan)}`, /^--per-round cannot be combined with --private/)
  assert.equal(conflictIn('model', { ...plan, rule: undefined }), undefined)
})
