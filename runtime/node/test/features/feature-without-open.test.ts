import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AnyFeature } from '@myelin/feature'
import { featureList } from '../../../agent/src/features/feature-list.ts'

const commands = { hello: () => Promise.reject(new Error('not loaded in this test')) }

test('a feature that only has commands needs no open', () => {
  const feature: AnyFeature = { name: 'hello', commands }
  assert.equal(featureList([feature]).at(-1), feature)
})

test('a feature that would be opened, or that declares nothing, is refused without open', () => {
  const declarations = [
    { commands, messageTypes: ['hello.said'] },
    { commands, stores: [{ path: 'hello' }] },
    { commands, isConfigured: () => true },
    { commands, open: 'later' },
    { opne: () => ({}) },
    {},
  ]
  for (const declaration of declarations)
    assert.throws(() => featureList([{ name: 'hello', ...declaration } as AnyFeature]), {
      code: 'NODE_FEATURE',
      message: /"hello" needs a function "open"/,
    })
})
