// What .ci/long takes for the inputs of each test and stage of this repository.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { test } from 'node:test'
import { plantedBugs } from '../../lab/planted-bugs/list.ts'
import { patchFolder } from '../../lab/planted-bugs/patches.ts'
import * as features from '../../runtime/agent/src/features.ts'
import { featureNames } from '../long/feature-names.ts'
import { isDocumentation } from '../long/references.ts'
import { stages } from '../long/stages.ts'
import { Tree } from '../long/tree.ts'
import { unitsOf } from '../long/units.ts'
import { testFiles } from './tiers.ts'

const tree = new Tree('.')
const units = unitsOf({ tree, stages, testFiles: testFiles() })
const concernedBy = (...paths: string[]) => units.filter((unit) => unit.isConcernedBy(paths))
const namesFor = (...paths: string[]) => concernedBy(...paths).map(({ name }) => name)

test('each test file is one unit, each stage has some, and the release run starts no second runner', () => {
  const tests = units.filter(({ name }) => name.endsWith('.test.ts'))
  assert.deepEqual(
    tests.map(({ name }) => name),
    testFiles(),
  )
  assert.deepEqual(new Set(units.map(({ stage }) => stage)), new Set(Object.keys(stages)))
  for (const stage of Object.values(stages)) {
    if (!('command' in stage)) continue
    if (stage.run === 'release') assert.doesNotMatch(stage.command.join(' '), / test|coverage/)
    if (typeof stage.inputs !== 'string')
      for (const file of stage.inputs) assert.ok(tree.paths.includes(file), file)
  }
})

test('each planted bug concerns the test or the storm that finds it', () => {
  for (const { name, by } of plantedBugs) {
    const finder = 'test' in by ? by.test : 'storm' in by ? 'storm' : undefined
    const patch = readFileSync(join(patchFolder, `${name}.patch`), 'utf8')
    const files = patch.match(/(?<=^\+\+\+ b\/).+/gm) ?? []
    if (finder !== undefined) assert.ok(namesFor(...files).includes(finder), name)
  }
})

test('the manual and its figures concern no stage of the product', () => {
  const concerned = concernedBy(...tree.paths.filter(isDocumentation)).map(({ stage }) => stage)
  assert.deepEqual(new Set(concerned), new Set(['manual', 'programs', 'checks']))
})

test('a test is concerned by the files that it reads, however it comes to their paths', () => {
  for (const [path, name] of [
    ['README.md', 'apps/cli/test/samples.e2e.test.ts'],
    ['deploy/README.md', 'apps/cli/test/deployment.e2e.test.ts'],
    ['docs/reference/metric-names.md', 'apps/cli/test/deployment.e2e.test.ts'],
    ['features/vault/src/index.ts', 'sdks/python/test/package-state.e2e.test.ts'],
    ['features/privacy/src/index.ts', 'runtime/node/test/reference/exports.test.ts'],
    ['plugins/claude/skills/myelin/SKILL.md', 'features/assistants/test/connect.test.ts'],
    ['THREAT_MODEL.md', 'apps/cli/test/threat-model.test.ts'],
    ['packages/session/test/freshness.test.ts', 'apps/cli/test/threat-model.test.ts'],
    ['design/evidence/performance.md', 'lab/test/measured-commits.e2e.test.ts'],
    ['packages/base/test/stores.test.ts', 'apps/cli/test/coverage.e2e.test.ts'],
    ['scripts/bundle-page.ts', 'features/dashboard/test/page-routes.e2e.test.ts'],
    ['lab/sim/main.ts', 'jobs-sample'],
  ] as const)
    assert.ok(tree.paths.includes(path) && namesFor(path).includes(name), `${path}: ${name}`)
})

test('a change to the core concerns everything', () => {
  for (const path of ['packages/wire/src/index.ts', 'apps/cli/src/main.ts', 'package-lock.json'])
    assert.equal(concernedBy(path).length, units.length, path)
})

test('a change to any feature concerns its tests, and the matrices of duties, access and bad input', () => {
  for (const folder of globSync('features/*/src/feature').map((path) =>
    path.split(sep, 2).join('/'),
  )) {
    const names = namesFor(`${folder}/package.json`)
    assert.ok(names.length < units.length / 2, `${folder} needs an entry in feature-names.ts`)
    for (const file of [
      ...testFiles().filter((one) => one.startsWith(`${folder}/`)),
      'apps/cli/test/bad-input.e2e.test.ts',
      'apps/cli/test/duties.e2e.test.ts',
      'runtime/node/test/admission/ways-in.e2e.test.ts',
    ])
      assert.ok(names.includes(file), `${folder}: ${file}`)
  }
})

test('a change to vaults concerns their row of the link matrix, and no queue', () => {
  const names = namesFor('features/vault/src/index.ts')
  assert.ok(names.includes('links features/vault/test/transfers.ts'))
  for (const name of ['links features/jobs/test/transfers.ts', 'fleet', 'jobs-sample'])
    assert.ok(!names.includes(name), name)
})

test('each command and setting of a feature gives its use away', () => {
  const source = readFileSync('runtime/agent/src/features.ts', 'utf8')
  for (const [name, feature] of Object.entries(features)) {
    const folder = new RegExp(`{ ${name} } from '@myelin/(\\w+)`).exec(source)?.[1]
    const names = featureNames.get(`features/${folder}`) ?? assert.fail(name)
    for (const command of Object.keys(feature.commands ?? {})) {
      assert.match(`run('${command.replace(' ', `', '`)}', '--json')`, names)
      assert.match(`myelin ${command} --json`, names)
    }
    for (const setting of Object.keys(feature.settings ?? {}))
      assert.match(`{ ${setting}: {} }`, names)
  }
})
