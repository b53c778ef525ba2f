// The message types that features of the agent keep for themselves.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { builtInTypes, featureTypeProblem, featureTypes } from '../src/index.ts'

test('no type of a feature is a built-in one, which programs may use', () => {
  const names = Object.values(builtInTypes).map(({ name }) => name)
  assert.ok(names.includes('data'))
  assert.deepEqual(
    names.filter((name) => featureTypes.has(name)),
    [],
  )
})

test('the refusal of such a type names it and says what to do', () => {
  assert.match(featureTypeProblem('tunnel'), /"tunnel".*choose another name/)
})
