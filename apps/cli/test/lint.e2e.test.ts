import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { lintFiles } from '@myelin/fixtures/lint/lint-files'
import { lint } from '@myelin/lint'
import { createAgent } from '@myelin/node'
import { sharedPath, skipWithout, skipWithoutTool, verifies } from '@myelin/testkit'
import { Ajv2020 } from 'ajv/dist/2020.js'
import formats from 'ajv-formats'

const { folder, write, judge } = lintFiles()

test('a running agent is judged by what it runs with, not by its file', async () => {
  const home = join(folder, 'home')
  await using _agent = await createAgent({ home, control: true, session: { requireHybrid: false } })
  const file = write('safe.toml', 'session.requireHybrid = true')
  const { issues } = await lint({ sources: { files: [file], flags: { home } } })
  assert.deepEqual(issues.map(({ rule }) => rule).sort(), [
    'key-unencrypted',
    'post-quantum-exchange',
    'settings-drift',
  ])
})

test('the command writes SARIF that the schema accepts', {
  skip: skipWithout('vectors/sarif'),
}, async () => {
  verifies('R246')
  const schema = readFileSync(`${sharedPath('vectors/sarif')}/schema/sarif-2.1.0.json`, 'utf8')
  const ajv = new Ajv2020({ strict: false, unicodeRegExp: false })
  formats.default(ajv)
  const validate = ajv.compile(JSON.parse(schema))
  const words = ['lint', 'un safe.toml', '--betanet', '--waive', 'mix-delay=a test']
  const { code, stdout } = await runMyelin([...words, '--format', 'sarif'], { cwd: folder })
  const log = JSON.parse(stdout)
  assert.equal(code, 1)
  assert.equal(validate(log), true, JSON.stringify(validate.errors))
  assert.equal(validate({ ...log, version: '2.0' }), false)
  assert.deepEqual(log.runs[0].results[0].locations[0].physicalLocation, {
    artifactLocation: { uri: 'un%20safe.toml', uriBaseId: 'SRCROOT' },
    region: { startLine: 1, startColumn: 1 },
  })
  assert.doesNotMatch(stdout, /hunter2/)
})

test('the command fails from the severity of --fail-on on, in text and JSON', async () => {
  write('mild.yaml', 'session:\n  rekeyHours: 48\n')
  const [text, json] = await Promise.all([
    runMyelin(['lint', 'mild.yaml'], { cwd: folder }),
    runMyelin(['lint', 'mild.yaml', '--json', '--fail-on', 'warning'], { cwd: folder }),
  ])
  assert.match(text.stdout, /^mild\.yaml:2:3: warning \[key-rotation\]/)
  assert.deepEqual([text.code, json.code, JSON.parse(json.stdout).ok], [0, 1, false])
})

test('a short RSA key is found', { skip: skipWithoutTool('openssl') }, async () => {
  for (const bits of [1024, 2048]) {
    const words = `req -x509 -newkey rsa:${bits} -nodes -subj /CN=a -keyout a.key -out a.pem`
    execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'ignore' })
    chmodSync(join(folder, 'a.pem'), 0o600)
    const { found } = await judge('tls.toml', ['tls.caFile = "a.pem"'])
    assert.deepEqual(found, bits < 2048 ? ['1 weak-certificate'] : [])
  }
})

test('a key file with less work than RFC 9106 §4 recommends is found', async () => {
  const home = join(folder, 'home')
  await (await createAgent({ home })).close()
  const { issues } = await lint({ paths: [home] })
  const file = issues.find(({ rule }) => rule === 'key-unencrypted')?.file ?? assert.fail()
  const content = JSON.parse(readFileSync(file, 'utf8'))
  for (const passes of [2, 3]) {
    writeFileSync(file, JSON.stringify({ ...content, argon2id: { memoryKib: 65_536, passes } }))
    const { checks } = await lint({ paths: [home] })
    const { status } = checks.find(({ rule }) => rule === 'argon2id-parameters') ?? {}
    assert.equal(status, passes < 3 ? 'failed' : 'passed')
  }
})

test('a key file of FIPS mode counts as encrypted, and too few iterations are found', async () => {
  const home = join(folder, 'fips-home')
  await (await createAgent({ home })).close()
  const file = join(home, 'agent.key')
  const content = JSON.parse(readFileSync(file, 'utf8'))
  for (const iterations of [600_000, 599_999]) {
    writeFileSync(file, JSON.stringify({ ...content, pbkdf2: { iterations } }))
    const { issues } = await lint({ paths: [home] })
    assert.deepEqual(
      issues.map(({ rule }) => rule),
      iterations < 600_000 ? ['argon2id-parameters'] : [],
    )
  }
})
