// Why a value of a program cannot be stored.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { plainValues } from '@myelin/feature/calls'
import { fromProgram } from '../src/feature/program-values.ts'

test('the refusal of a value names its cause', () => {
  const storing = (json: string) => () =>
    fromProgram('input', plainValues({ input: JSON.parse(json) }).packed('input'))
  assert.throws(storing('{"__proto__":1}'), /"__proto__"/)
  assert.throws(storing(`${'['.repeat(35)}${']'.repeat(35)}`), /32 levels/)
})
