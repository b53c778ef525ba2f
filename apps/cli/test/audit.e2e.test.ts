// The audit commands over a log that an agent wrote, as an auditor uses them.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, test } from 'node:test'
import { type RunningMyelin, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const folder = mkdtempSync(join(tmpdir(), 'myelin-audit-cli-'))
const home = join(folder, 'home')
const log = join(home, 'audit', 'log.db')
const at = (...words: readonly string[]) => runMyelin(['audit', ...words], { cwd: folder })
let id = ''
let peer = ''

before(async () => {
  const audit = { mode: 'required', personalFields: ['detail'] } as const
  const listen = ['/memory/audit-cli']
  await using alice = await createAgent({ name: 'alice', home, audit, listen })
  await using bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['observer'] }), { roles: ['member'] })
  id = alice.id
  peer = bob.id
})
after(() => rmSync(folder, { recursive: true }))

test('show lists records, by kind, peer and time, and what commitments are to until it is forgotten', async () => {
  const [all, auth, none] = await Promise.all([
    at('show', '--home', home),
    at('show', '--log', log, '--kind', 'NEURAL_NET_AUTH', '--peer', peer, '--json'),
    at('show', '--log', log, '--until', '2020-01-01'),
  ])
  assert.match(all.stdout, /agent-joined .*detail=observer/)
  const { records } = JSON.parse(auth.stdout)
  assert.deepEqual(
    records.map(({ fields }: { fields: { event: string } }) => fields.event),
    ['peer_authenticated'],
  )
  assert.match(none.stdout, /^no record matches; the log has 3 entries/)
  assert.equal((await at('forget', 'observer', '--log', log)).stdout, 'deleted from 1 entries\n')
  const [later, whole] = await Promise.all([at('show', '--log', log), at('verify', log)])
  assert.match(later.stdout, /agent-joined .*detail=\(forgotten\)/)
  assert.match(whole.stdout, new RegExp(`^intact: 3 entries, signed by ${id}`))
})

test('a proof and an export hold without the log, and a damaged log is named', async () => {
  verifies('R074')
  const proof = join(folder, 'entry.tlog-proof')
  const evidence = join(folder, 'evidence')
  await Promise.all([
    at('prove', '2', '--log', log, '-o', proof),
    at('export', evidence, '--log', log),
  ])
  const damaged = join(folder, 'damaged.db')
  const source = new DatabaseSync(log)
  source.exec(`VACUUM INTO '${damaged}'`)
  source.close()
  const database = new DatabaseSync(damaged)
  database.exec("UPDATE entry SET data = x'7b7d' WHERE i = 2")
  database.close()
  const stranger = '12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB'
  const [proved, exported, found, others] = await Promise.all([
    at('verify', proof),
    at('verify', evidence, '--checkpoint', proof, '--json'),
    at('verify', damaged),
    at('verify', evidence, '--key', stranger),
  ])
  assert.match(proved.stdout, new RegExp(`^proved: entry 2 is in the log that ${id} signed`))
  assert.equal(JSON.parse(exported.stdout).isWhole, true)
  assert.match(found.stdout, /^DAMAGED: entry 2 was changed/)
  assert.match(others.stdout, /checkpoint_not_of_log\nNOT PROVED/)
  assert.deepEqual([proved.code, exported.code, found.code, others.code], [0, 0, 1, 1])
})

test('a witness behind a proxy is told the name of a host, not an address', async () => {
  const { code, stderr } = await at('witness', id, '--proxy-host', 'https://witness.example')
  assert.equal(code, 2)
  assert.match(stderr, /"https:\/\/witness\.example" is not a host name; leave out the scheme/)
})

test('a witness says what to put into the settings of the logs that it follows', async () => {
  writeFileSync(join(folder, 'myelin.toml'), `home = ${JSON.stringify(home)}\n`)
  const words = ['audit', 'witness', id, '--port', '0', '--name', 'witness.example/w1']
  words.push('--proxy-host', 'witness.example')
  await using witness: RunningMyelin = startMyelin(words, { cwd: folder })
  const setting = await witness.line(/^http:\/\/127\.0\.0\.1:\d+#witness\.example\/w1\+/)
  const response = await fetch(`${setting.split('#')[0]}/add-checkpoint`, { method: 'POST' })
  assert.equal(response.status, 400)
  const statusFor = (host: string) =>
    new Promise((resolve, reject) => {
      const options = { method: 'POST', headers: { host }, agent: false }
      request(`${setting.split('#')[0]}/add-checkpoint`, options, (answer) =>
        resolve(answer.resume().statusCode),
      )
        .on('error', reject)
        .end()
    })
  assert.deepEqual(
    await Promise.all(['witness.example', 'page.example'].map(statusFor)),
    [400, 421],
  )
  witness.kill('SIGTERM')
  assert.equal(await witness.exit, 0)
})
