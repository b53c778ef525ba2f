// The packages that everything stands on reach their goals in scripts/coverage-goals.ts.
// inputs: packages/{base,crypto,transport,wire}/test

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { patientMs, runTool, verifies } from '@myelin/testkit'

const program = join(import.meta.dirname, '../../../scripts/coverage.ts')

verifies('R158')

for (const name of ['wire', 'crypto', 'transport', 'base'])
  test(`the tests of ${name} cover as much of it as its goal asks`, async () => {
    const words = ['--conditions=@myelin/source', program, name]
    const options = { timeoutMs: patientMs(290_000) }
    const { code, stdout, stderr } = await runTool(process.execPath, words, options)
    assert.equal(code, 0, stdout + stderr)
  })
