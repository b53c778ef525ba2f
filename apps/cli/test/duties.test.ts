// No feature stays out of the suite of duties (duties.e2e.test.ts).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { builtInFeatures } from '@myelin/agent/features'
import type { AnyFeature } from '@myelin/feature'
import { type Use, withoutDuties } from '@myelin/fixtures/duties/use'
import { findTransfers } from '@myelin/fixtures/transfers/transfer'
import { findUses } from './duties/find-uses.ts'
import { gapsOf, transferGaps } from './duties/gaps.ts'

test('every feature has a use, and every duty is tried or has a reason', async () => {
  assert.deepEqual([...gapsOf(builtInFeatures, await findUses())], [])
})

test('every feature has a row in the link matrix, or a reason', async () => {
  assert.deepEqual([...transferGaps(builtInFeatures, await findTransfers())], [])
  assert.match([...transferGaps(builtInFeatures, [])].join(), /vault is not in the link matrix/)
  assert.match([...transferGaps([], [{ feature: 'notes', doesNotApply: '' }])].join(), /sentence/)
})

test('a feature without a use, and a duty without a reason, are found', () => {
  const store = { path: 'notes', writers: 'one', save: 'copy', restore: 'goes on' } as const
  const [plain, storing]: AnyFeature[] = [{ name: 'notes' }, { name: 'notes', stores: [store] }]
  const gaps = (feature: AnyFeature | undefined, duties: Partial<Use['duties']>) => {
    const all = { ...withoutDuties('It stores nothing.'), ...duties }
    return [
      ...gapsOf(feature ? [feature] : [], [{ title: 'Notes', feature: 'notes', duties: all }]),
    ].join('\n')
  }
  assert.equal(gaps(plain, {}), '')
  assert.match([...gapsOf(builtInFeatures, [])].join(), /the feature vault has no use/)
  assert.match(gaps(undefined, {}), /names no feature/)
  assert.match(gaps(plain, { end: { doesNotApply: '' } }), /needs a sentence on the duty "end"/)
  assert.match(gaps(plain, { end: { says: 'It ends.' } }), /has no play/)
  assert.match(gaps(storing, {}), /has stores, so "backup" applies/)
  const restore = { says: 'It waits.', outcome: 'catches up' } as const
  assert.match(gaps(storing, { restore }), /no store that catches up\n.*while it is alone/)
})
