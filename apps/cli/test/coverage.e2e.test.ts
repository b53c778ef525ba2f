// The packages that everything stands on, and the modules of the network, reach their goals in scripts/coverage-goals.ts.
// inputs: packages/{base,crypto,fabric,mesh,transport,wire}/test packages/node/test/mesh features/{dark,onion} integrations/libp2p

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { patientMs, runTool, verifies } from '@myelin/testkit'
import { networkModules, unitGoal } from '../../../scripts/coverage-goals.ts'

const program = join(import.meta.dirname, '../../../scripts/coverage.ts')
const networkProgram = join(import.meta.dirname, '../../../scripts/network-coverage.ts')

for (const name of ['wire', 'crypto', 'transport', 'base'])
  test(`the tests of ${name} cover as much of it as its goal asks`, async () => {
    verifies('R158')
    await assertPasses(program, name)
  })

for (const name of Object.keys(networkModules))
  test(`the tests in memory of ${name} cover ${unitGoal} % of it`, async () => {
    verifies('R280')
    await assertPasses(networkProgram, name)
  })

async function assertPasses(file: string, name: string): Promise<void> {
  const words = ['--conditions=@myelin/source', file, name]
  const options = { timeoutMs: patientMs(290_000) }
  const { code, stdout, stderr } = await runTool(process.execPath, words, options)
  assert.equal(code, 0, stdout + stderr)
}
