// The executable of a release in a system that has the C and C++ libraries of Linux and nothing else. `npm run lab -- test-release`
// makes it, and runs all other tests of the command with it, too.

import assert from 'node:assert/strict'
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { before, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { modulePath, pin, softHsm, softhsmMissing } from '@myelin/fixtures/keys/softhsm'
import { patientMs, runTool } from '@myelin/testkit'

const command = process.env.MYELIN_COMMAND ?? ''
const isExecutable = /(?:^|[\\/])myelin(?:\.exe)?$/.test(command)
const skip = !isExecutable && 'npm run lab -- test-release makes the executable that it tries'
const skipElsewhere = skip || (process.platform !== 'linux' && 'needs Linux')

/** The root of that system. */
let root = ''

before(() => {
  if (skipElsewhere) return
  root = mkdtempSync(join(tmpdir(), 'myelin-bare-'))
  process.once('exit', () => rmSync(root, { recursive: true, force: true }))
  const report = process.report.getReport() as unknown as { readonly sharedObjects: string[] }
  for (const path of report.sharedObjects.filter((one) => /^\/.*\.so/.test(one))) {
    if (path.includes('libatomic')) continue
    mkdirSync(join(root, dirname(path)), { recursive: true })
    copyFileSync(path, join(root, path))
  }
  for (const folder of ['proc', 'tmp']) mkdirSync(join(root, folder))
  cpSync(dirname(command), join(root, 'opt'), { recursive: true })
})

/** Runs it there, as a user without a shell or a home. */
async function runBare(...words: string[]) {
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user']
  const place = [
    '--mount',
    '--pid',
    '--fork',
    '--kill-child',
    `--root=${root}`,
    '--mount-proc=/proc',
  ]
  const all = [...user, ...place, join('/opt', basename(command)), ...words]
  return await runTool('unshare', all, {
    environment: { HOME: '/tmp' },
    timeoutMs: patientMs(60_000),
  })
}

test('the executable needs neither Node.js nor libatomic', { skip: skipElsewhere }, async () => {
  const { code, stdout, stderr } = await runBare('version', '--json')
  assert.equal(code, 0, stderr)
  assert.equal(JSON.parse(stdout).name, 'myelin')
})

test('its processes start each other, and connect', { skip: skipElsewhere }, async () => {
  const size = ['--agents', '2', '--rounds', '1', '--examples', '200']
  const { code, stdout, stderr } = await runBare('swarm', '--json', '--transport', 'shm', ...size)
  assert.equal(code, 0, stdout + stderr)
  assert.match(JSON.parse(stdout).security, /over shm$/)
})

test('the thread of the audit log runs in it', { skip }, async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-audit-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  assert.equal((await runMyelin(['init'], { cwd })).code, 0)
  await using agent = startMyelin(['up', '--json', '--set', 'audit.mode=required'], { cwd })
  await agent.line(/"event":"ready"/)
  agent.kill('SIGTERM')
  assert.equal(await agent.exit, 0)
  const { code, stdout, stderr } = await runMyelin(['audit', 'show'], { cwd })
  assert.equal(code, 0, stderr)
  assert.notEqual(stdout, '')
})

test('the thread of a token runs in it', { skip: skip || softhsmMissing }, async () => {
  softHsm().addToken('release')
  const { SOFTHSM2_CONF = '' } = process.env
  const place = ['keys.provider=pkcs11', `keys.modulePath=${modulePath}`]
  const words = ['keys', 'generate', 'root', ...place.flatMap((one) => ['--set', one])]
  const { code, stderr } = await runMyelin(words, {
    environment: { SOFTHSM2_CONF, MYELIN_PIN: pin },
  })
  assert.equal(code, 0, stderr)
})

test('NODE_OPTIONS cannot add code to it', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-options-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const script = join(folder, 'added.cjs')
  writeFileSync(script, "console.log('added')")
  const environment = { NODE_OPTIONS: `--require ${script}` }
  const { code, stdout } = await runMyelin(['version'], { environment })
  assert.equal(code, 0)
  assert.doesNotMatch(stdout, /added/)
})
