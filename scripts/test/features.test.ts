import assert from 'node:assert/strict'
import { test } from 'node:test'
import { featureFaults } from '../layers/features.ts'

const entries = new Map([
  ['node', ['.']],
  ['one', ['.', './feature']],
  ['two', ['.', './feature']],
])
const list =
  "export { one } from '@myelin/one/feature'\nexport { two } from '@myelin/two/feature'\n"

function faultsOf(path: string, source: string) {
  const sources = new Map([
    ['runtime/agent/src/features.ts', list],
    [path, source],
  ])
  return [...featureFaults(sources, entries)].join('\n')
}

test('a feature reaches another by its entry points alone', () => {
  const path = 'packages/one/src/feature/index.ts'
  assert.equal(
    faultsOf(path, "import { two } from '@myelin/two/feature'\nimport { a } from '../a.ts'"),
    '',
  )
  assert.match(
    faultsOf(path, "import type { A } from '../../../two/src/a.ts'"),
    /inside of another/,
  )
  assert.match(faultsOf(path, "await import('../../../two/src/a.ts')"), /inside of another/)
  assert.match(faultsOf(path, "import { a } from '@myelin/two/src/a.ts'"), /no entry point/)
})

test('the agent and the command name a feature only in the list and in lists of exports', () => {
  assert.equal(faultsOf('runtime/node/src/index.ts', "export type { A } from '@myelin/one'"), '')
  for (const path of [
    'runtime/agent/src/parts/start.ts',
    'runtime/node/src/index.ts',
    'apps/cli/src/doctor.ts',
  ])
    assert.match(faultsOf(path, "import type { A } from '@myelin/one'"), /imports the feature one/)
})

test('a feature that the list lacks is a fault', () => {
  assert.match(
    faultsOf('runtime/agent/src/features.ts', list.split('\n')[0] ?? ''),
    /lacks the feature two/,
  )
})
