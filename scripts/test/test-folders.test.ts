import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testFolderFaults } from '../layers/test-folders.ts'

const faultsOf = (path: string, source: string) =>
  [...testFolderFaults(new Map([[path, source]]))].join('\n')

test('tests may import their own helpers and the fixtures', () => {
  for (const named of ['../scene.ts', '../../src/index.ts', '@myelin/fixtures/duties'])
    assert.equal(faultsOf('packages/one/test/agents/a.test.ts', `import '${named}'`), '')
})

test('an import from the tests of another package is a fault, in every form', () => {
  for (const [path, named] of [
    ['packages/one-more/test/a.test.ts', '../../one/test/scene.ts'],
    ['packages/one/test/a.test.ts', '../../../lab/test/scene.ts'],
    ['lab/bench/a.ts', '../../apps/cli/test/deep/scene.ts'],
    ['sdks/c/test/a.test.ts', '../../go/test/scene.ts'],
  ] as const)
    for (const source of [`import '${named}'`, `} from '${named}'`, `import(\n  '${named}'\n)`])
      assert.match(faultsOf(path, source), /from the tests of another package/)
})

test('the product must not import the fixtures', () => {
  const source = "import { until } from '@myelin/fixtures/duties'"
  assert.match(faultsOf('packages/one/src/a.ts', source), /not shipped/)
})

test('an example imports neither a private package nor a file of the repository', () => {
  for (const path of ['examples/fog/city.ts', 'examples/fog/fog.test.ts']) {
    for (const named of ['@myelin/node', '../../scripts/bundle.ts'])
      assert.match(faultsOf(path, `import '${named}'`), /nobody can copy it/)
    for (const named of ['myelin/base', './fog.ts', 'zod'])
      assert.equal(faultsOf(path, `import '${named}'`), '')
  }
})
