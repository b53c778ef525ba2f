import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'

const folder = mkdtempSync(join(tmpdir(), 'myelin-sbom-'))
after(() => rmSync(folder, { recursive: true }))

const integrity = `sha512-${Buffer.alloc(64, 7).toString('base64')}`
const locked = (version: string, license?: string, more = {}) => ({
  version,
  integrity,
  ...(license !== undefined && { license }),
  ...more,
})

/** A project without a name, whose packages say of their licences what packages do say. */
const lock = {
  lockfileVersion: 3,
  packages: {
    '': { dependencies: { plain: '1', two: '1' }, devDependencies: { tester: '1' } },
    'packages/door': { version: '0.1.0', license: 'UNLICENSED', dependencies: { old: '1' } },
    'node_modules/door': { link: true, resolved: 'packages/door' },
    'node_modules/plain': locked('1.0.0+build', 'MIT', { peerDependencies: { '@a/peer': '*' } }),
    'node_modules/@a/peer': locked('2.0.0', 'SEE LICENSE IN LICENSE.md'),
    'node_modules/two': locked('1.0.0', '(MIT OR Apache-2.0 WITH LLVM-exception) AND GPL-2.0', {
      dependencies: { old: '2' },
    }),
    'node_modules/two/node_modules/old': locked('2.0.0', 'MIT/X11'),
    'node_modules/old': locked('1.0.0'),
    'node_modules/tester': locked('1.0.0', 'MIT', { dev: true }),
  },
}

interface Bill {
  readonly packages: readonly Readonly<Record<string, string>>[]
  readonly relationships: readonly Readonly<Record<string, string>>[]
}

test('a project gets a bill of materials that SPDX’s own tool finds valid', {
  skip: skipWithoutTool('pyspdxtools'),
}, async () => {
  verifies('R245')
  writeFileSync(join(folder, 'package-lock.json'), JSON.stringify(lock))
  const { code, stdout, stderr } = await runMyelin(['sbom', folder])
  assert.equal(code, 0, stderr)
  const { packages, relationships } = JSON.parse(stdout) as Bill
  const licenseOf = new Map(
    packages.map((one) => [`${one.name} ${one.versionInfo}`, one.licenseDeclared]),
  )
  assert.equal(licenseOf.size, 7)
  assert.equal(licenseOf.get('plain 1.0.0+build'), 'MIT')
  assert.match(licenseOf.get('two 1.0.0') ?? '', /WITH LLVM-exception/)
  assert.equal(licenseOf.get('old 1.0.0'), 'NOASSERTION')
  for (const odd of ['old 2.0.0', '@a/peer 2.0.0', 'door 0.1.0'])
    assert.match(licenseOf.get(odd) ?? odd, /^LicenseRef-\d$/)
  const idOf = (name: string, version: string) =>
    packages.find((one) => one.name === name && one.versionInfo === version)?.SPDXID
  const uses = relationships.filter((one) => one.relationshipType === 'DEPENDS_ON')
  const neededBy = (id: string | undefined) =>
    uses.filter((one) => one.spdxElementId === id).map((one) => one.relatedSpdxElement)
  assert.deepEqual(neededBy(idOf('two', '1.0.0')), [idOf('old', '2.0.0')])
  assert.deepEqual(neededBy(idOf('door', '0.1.0')), [idOf('old', '1.0.0')])

  const path = join(folder, 'sbom.spdx.json')
  writeFileSync(path, stdout)
  const judged = await runTool('pyspdxtools', ['--infile', path])
  assert.equal(judged.code, 0, judged.stdout + judged.stderr)
})

test('a folder without a lock file gets the command that makes one', async () => {
  const empty = join(folder, 'empty')
  mkdirSync(empty)
  const missing = await runMyelin(['sbom', empty])
  assert.equal(missing.code, 1)
  assert.match(missing.stderr, /no package-lock\.json in .*npm install --package-lock-only/)
  writeFileSync(join(empty, 'package-lock.json'), '{"lockfileVersion":1,"dependencies":{}}')
  const old = await runMyelin(['sbom', empty])
  assert.equal(old.code, 1)
  assert.match(old.stderr, /not a lock file of npm 7 or later/)
})
