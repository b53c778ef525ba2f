// The secrets that the product writes stay out of transfers, wherever they lie.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { MemoryKey, MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { listSource, type SourceTerms } from '../src/files/source-files.ts'
import { exposureOf } from '../src/mcp/exposed-secrets.ts'

function project(t: TestContext) {
  const root = fs.mkdtempSync(join(tmpdir(), 'myelin-secrets-'))
  t.after(() => fs.rmSync(root, { recursive: true }))
  const at = (name: string) => join(root, 'p', name)
  const write = (name: string, content: string | Buffer) => {
    fs.mkdirSync(dirname(at(name)), { recursive: true })
    fs.writeFileSync(at(name), content)
  }
  const list = async (name: string, terms: Partial<SourceTerms> = {}) => {
    const source = await listSource({ path: at(name), links: 'follow', signal: t.signal, ...terms })
    const [sent, skipped] = [source.entries, source.skipped].map((all) =>
      all.map(({ path }) => path),
    )
    return { sent, skipped }
  }
  return { at, write, list }
}

test('the home of another agent stays, with its parts, links and copied keys', async (t) => {
  const { at, write, list } = project(t)
  await (await createAgent({ home: at('other') })).close()
  write('other/inner/note', 'a')
  fs.copyFileSync(at('other/agent.key'), at('agent.key'))
  fs.linkSync(at('other/agent.key'), at('hard'))
  fs.symlinkSync(at('other/inner'), at('soft'))
  const skipped = ['p/other', 'p/soft', 'p/agent.key', 'p/hard']
  assert.deepEqual(await list('.'), { sent: ['p'], skipped })
  for (const name of ['other', 'other/inner', 'soft/note', 'hard'])
    await assert.rejects(list(name), /cannot send .*(?:home of an agent|key of Myelin)/)
  assert.match(`${await exposureOf(at('.'), {})}`, /home of an agent/)
  assert.match(`${await exposureOf(at('hard'), {})}`, /key of Myelin/)
})

test('keys and tokens stay under any name, and texts about them are sent', async (t) => {
  const { write, list } = project(t)
  const meshKey = MeshKey.generate(systemRandom).toText()
  const pem = MemoryKey.generate('ecdsa-p256').exportPem()
  const secrets = [
    ...[meshKey, Buffer.from(`\ufeff${meshKey}\r\n`, 'utf16le'), pem, JSON.stringify({ pem })],
    `Bearer myelin-mcp-${randomBytes(32).toString('base64url')}`,
    'export MYELIN_PASSPHRASE="not a real one"',
  ]
  for (const [number, content] of secrets.entries()) write(`${number}`, content)
  write('manual', 'myelin-mesh-… MYELIN_PASSPHRASE="$WORD" {"format": "myelin-agent-key"}')
  write('agent.key', 'of another program')
  assert.deepEqual((await list('.')).sent, ['p', 'p/agent.key', 'p/manual'])
})

test('keys and tokens are found anywhere in a long text or a tar archive', async (t) => {
  const { at, write, list } = project(t)
  const meshKey = MeshKey.generate(systemRandom).toText()
  const lines = (bytes: number) => Buffer.alloc(bytes, 'info myelin-job-work done\n')
  const [kib, mib] = [1024, 1024 * 1024]
  // Across the end of the start, across that of the first piece, and at the very end.
  for (const bytes of [256 * kib - 20, 4 * mib + 224 * kib - 20, 9 * mib])
    write(`log ${bytes}`, Buffer.concat([lines(bytes), Buffer.from(` ${meshKey}`)]))
  write('powershell', Buffer.from(`\ufeff${lines(mib)} ${meshKey}\r\n`, 'utf16le'))
  write('../work/data', randomBytes(mib))
  write('../work/sample.pem', MemoryKey.generate('ecdsa-p256').exportPem())
  await (await createAgent({ home: at('../work/home') })).close()
  const tar = (name: string, ...members: string[]) =>
    execFileSync('tar', ['-cf', at(name), '-C', at('../work'), ...members])
  tar('project.tar', 'data', 'home')
  tar('old.tar', '--format=v7', 'data', 'home')
  {
    await using ca = await runningAuthority()
    await using agent = await createAgent({ home: at('../work/home') })
    await agent.security.certificates.enrol(await ca.token('bob'))
  }
  tar('certificate.tar', 'data', 'home/certificate.json')
  write('truncated log', Buffer.concat([Buffer.alloc(mib), Buffer.from(meshKey)]))
  tar('image.tar', 'data', 'sample.pem')
  write('plain log', lines(9 * mib))
  assert.deepEqual((await list('.')).sent, ['p', 'p/image.tar', 'p/plain log'])
  await assert.rejects(list('project.tar'), /holds a key of Myelin/)
})

test("Myelin's own secrets are left out, and any other file is missing or sent on purpose", async (t) => {
  const { at, write } = project(t)
  const meshKey = MeshKey.generate(systemRandom).toText()
  for (const home of ['own', 'other']) await (await createAgent({ home: at(home) })).close()
  fs.copyFileSync(at('other/agent.key'), at('copy'))
  write('mesh.key', `${meshKey}\n`)
  write('log', `started with ${meshKey}\n`)
  write('site.key', MemoryKey.generate('ecdsa-p256').exportPem())
  write('backup/backup.json', '{"format": "myelin-backup", "files": {}}')
  write('proxy.yaml', 'tls:\n  keyFile: proxy.key')
  write('proxy.key', 'of another program')
  for (const name of ['home.db', 'trust.json']) write(`shop/${name}`, 'of another program too')
  const terms = { path: at('.'), owner: { home: { path: at('own') } }, signal: t.signal }
  const { skipped } = await listSource(terms)
  const pathsOf = (flag: 'isMissing' | 'isSecret') =>
    skipped.flatMap((one) => (one[flag] ? one.path.slice(2) : [])).sort()
  assert.deepEqual(pathsOf('isMissing'), ['backup', 'log', 'proxy.key', 'shop', 'site.key'])
  assert.deepEqual(pathsOf('isSecret'), ['copy', 'mesh.key', 'other'])
  const allowed = await listSource({ ...terms, allowsSecrets: true })
  assert.deepEqual(
    allowed.skipped.map(({ path }) => path),
    ['p/own'],
  )
})

test('an encrypted backup is sent, but no home that lies in its folder', async (t) => {
  const { at, write, list } = project(t)
  const files = { 'agent.key': '', 'home.db': '' }
  const encryption = { key: { secrets: randomBytes(60).toString('base64url') } }
  write('backup.json', JSON.stringify({ format: 'myelin-backup', files, encryption }))
  for (const name of Object.keys(files)) write(name, randomBytes(64))
  await (await createAgent({ home: at('home') })).close()
  const sent = ['p', 'p/agent.key', 'p/backup.json', 'p/home.db']
  assert.deepEqual(await list('.'), { sent, skipped: ['p/home'] })
  assert.match(`${await exposureOf(at('.'), {})}`, /holds a backup/)
})

test('files that settings name stay, and so do their copies', async (t) => {
  const { at, write, list } = project(t)
  for (const name of ['a', 'b b', 'c', 'd', 'e', 'public']) write(name, `text of ${name}`)
  write('copy', 'text of a\r\n')
  write('../myelin.toml', '[jobs]\nkeyFile = "p/a"\n[audit]\nrekorKeyFile = "p/public"')
  write('x.yaml', "proxy:\n  passwordFile: 'b b'")
  write('y.env', 'MYELIN_KEYS__SECRET_FILE=c')
  const owner = { settings: { jobs: { keyFile: at('d') } }, home: { passphrase: 'text of e' } }
  assert.deepEqual((await list('.', { owner })).sent, ['p', 'p/public', 'p/x.yaml', 'p/y.env'])
  await assert.rejects(list('a'), /holds a key or password/)
})
