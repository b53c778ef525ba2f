// What the first message of a browser shows, and the template that is made of it.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { decodeTemplate } from '@myelin/htx/tls'
import { patientMs, sharedPath, skipWithout, verifies } from '@myelin/testkit'

const captures = 'data/chromium156-clienthello'
const skip = skipWithout(captures)
const folder = sharedPath(captures) ?? ''
const files = skip ? [] : readdirSync(folder).filter((name) => name.endsWith('.bin'))
const paths = files.map((name) => join(folder, name))

test('a captured message is recognised as that of a browser', { skip }, async () => {
  verifies('R223')
  const { stdout } = await runMyelin(['fingerprint', paths[0] as string, '--json'])
  const { ja4, resembles } = JSON.parse(stdout)
  assert.equal(ja4, 't13d1517h2_8daaf6152771_cb7bf5808d99')
  assert.deepEqual(resembles, ['chromium-156'])
})

test('captured messages make a template', { skip }, async () => {
  const { stdout } = await runMyelin(['fingerprint', ...paths, '--template', '156.0.8078.79'])
  const template = decodeTemplate(stdout)
  assert.ok(template.ok && template.value.isShuffled)
})

test('what is no ClientHello is refused', async () => {
  const { code, stderr } = await runMyelin(['fingerprint', import.meta.filename])
  assert.equal(code, 1)
  assert.match(stderr, /no ClientHello/)
})

test('a program that visits the printed address is described', {
  timeout: patientMs(60_000),
}, async (t) => {
  const child = spawn(commandProgram, [...commandWords, 'fingerprint'])
  t.after(() => child.kill())
  const said: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => said.push(chunk))
  const [note] = (await once(child.stderr, 'data')) as [Buffer]
  const port = Number(/localhost:(\d+)/.exec(`${note}`)?.[1])
  for (const _ of [1, 2]) {
    const visitor = connect({ port, host: '127.0.0.1', ALPNProtocols: ['http/1.1'] })
    visitor.on('error', () => {})
    await new Promise((resolve) => visitor.once('close', resolve))
  }
  await once(child, 'close')
  assert.match(`${Buffer.concat(said)}`, /^JA4 {3}t13i\w{4}h1_.*like no browser/s)
})
