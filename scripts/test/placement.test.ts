import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type LibraryPackage, placementFaults } from '../layers/placement.ts'

const others: readonly LibraryPackage[] = [
  { name: 'base', folder: 'packages', declaresFeature: false, dependencies: [] },
  { name: 'engines', folder: 'integrations', declaresFeature: false, dependencies: ['base'] },
  { name: 'vault', folder: 'features', declaresFeature: true, dependencies: ['base', 'engines'] },
  { name: 'agent', folder: 'runtime', declaresFeature: false, dependencies: ['vault'] },
]

function faultsOf(path: string, dependencies: string[], declaresFeature = false): string {
  const [folder = '', name = ''] = path.split('/')
  return [...placementFaults([...others, { name, folder, declaresFeature, dependencies }])].join()
}

test('a package lies in features/ exactly if it declares a feature', () => {
  assert.equal(faultsOf('features/one', ['vault'], true), '')
  assert.match(faultsOf('features/one', []), /lacks the entry point/)
  for (const path of ['packages/one', 'integrations/one'])
    assert.match(faultsOf(path, [], true), /move it to features/)
})

test('the core depends on neither features nor integrations, and nothing on the runtime', () => {
  assert.equal(faultsOf('runtime/node', ['vault', 'engines']), '')
  assert.match(faultsOf('features/one', ['agent'], true), /must not depend on runtime.agent/)
  for (const path of ['packages/one', 'packages/authority'])
    for (const used of ['vault', 'engines']) assert.match(faultsOf(path, [used]), /must not depend/)
})

test('an integration depends on no feature', () => {
  assert.equal(faultsOf('integrations/one', ['base', 'engines']), '')
  assert.match(faultsOf('integrations/one', ['vault']), /must not depend on features.vault/)
})
