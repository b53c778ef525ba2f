import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  importOptional,
  optionalParts,
  packagesOf,
  versionConflicts,
} from '../src/optional/index.ts'

test('a missing package is told from a broken one, and both name the command', async () => {
  const lacking = (name: string) => () => {
    const error = new Error(`Cannot find package '${name}' imported from /mqtt/index.js`)
    return Promise.reject(Object.assign(error, { code: 'ERR_MODULE_NOT_FOUND' }))
  }
  await assert.rejects(importOptional('mqtt', lacking('mqtt')), {
    code: 'BASE_PACKAGE',
    message: 'this needs the package mqtt; run: myelin install mqtt',
  })
  await assert.rejects(
    importOptional('mqtt', lacking('mqtt-packet')),
    /cannot be loaded .*'mqtt-packet'.* myelin install mqtt$/,
  )
  assert.equal(await importOptional('mqtt', async () => 1), 1)
})

test('a package in CommonJS has its named exports, also in a bundle that gives it only a default one', async () => {
  const exports = { connect() {} }
  const loaded = await importOptional('mqtt', async () => ({ default: exports }))
  assert.deepEqual(loaded, { connect: exports.connect, default: exports })
  const whole = { default: exports, other: 1 }
  assert.equal(await importOptional('mqtt', async () => whole), whole)
})

test('a version is accepted as the ranges of npm would accept it', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-versions-'))
  const inner = join(folder.path, 'node_modules/myelin')
  for (const [part, expected] of [
    ['mqtt', ['same', 'build', 'patch', 'minor']],
    ['gpu', ['same', 'build', 'patch']],
    ['scores', ['same', 'build']],
  ] as const) {
    assert.deepEqual(versionConflicts(part, inner), [])
    const [name = '', range = ''] = Object.entries(optionalParts[part])[0] ?? []
    const same = range.replace('^', '')
    const [major = 0, minor = 0, patch = 0] = same.split('.').map(Number)
    const versions = {
      same,
      build: `${same}+1`,
      patch: `${major}.${minor}.${patch + 100}`,
      minor: `${major}.${minor + 100}.0`,
      major: `${major + 1}.${minor}.${patch}`,
      older: `${major}.${minor - 1}.99`,
      prerelease: `${same}-rc.1`,
    }
    const place = join(folder.path, 'node_modules', name)
    mkdirSync(place, { recursive: true })
    const accepted = Object.entries(versions).flatMap(([kind, version]) => {
      writeFileSync(join(place, 'package.json'), JSON.stringify({ version }))
      return versionConflicts(part, inner).length === 0 ? [kind] : []
    })
    assert.deepEqual(accepted, expected, part)
  }
})

test('the packages for traces are those of the version of OpenTelemetry that the project has', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-optional-'))
  const install = (name: string, version: string) => {
    const path = join(folder.path, 'node_modules/@opentelemetry', name)
    mkdirSync(path, { recursive: true })
    writeFileSync(join(path, 'package.json'), JSON.stringify({ version }))
  }
  const conflicts = () => versionConflicts('traces', folder.path).map(({ installed }) => installed)
  assert.equal(packagesOf('traces', folder.path), optionalParts.traces)
  install('api', '1.9.1')
  install('exporter-trace-otlp-http', '0.207.0')
  assert.equal(packagesOf('traces', folder.path)['@opentelemetry/sdk-trace'], '^2.9.0')
  assert.deepEqual(conflicts(), [])
  install('exporter-trace-otlp-http', '0.303.0')
  assert.deepEqual(conflicts(), ['0.303.0'])
  install('api', '1.10.0')
  assert.deepEqual(conflicts(), [])
})
