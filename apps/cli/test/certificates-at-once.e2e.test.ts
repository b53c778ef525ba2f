// Several commands ask an authority for certificates at the same time, some for one name, some with one token. Each serial number is
// there once, a token is good for one, and every key that lies beside a certificate is its key.

import assert from 'node:assert/strict'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type RunResult, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'

const folder = mkdtempSync(join(tmpdir(), 'myelin-at-once-'))
after(() => rmSync(folder, { recursive: true }))
const [ca, out] = [join(folder, 'ca'), join(folder, 'out')]

const myelin = (line: string) => runMyelin([...line.split(' '), '--ca', ca])
const succeeded = ({ code }: RunResult) => code === 0

function requirePairs(): void {
  for (const name of readdirSync(out)) {
    if (!name.endsWith('.key')) continue
    const key = createPrivateKey(readFileSync(join(out, name), 'utf8'))
    const certificate = readFileSync(join(out, name.replace('.key', '.pem')), 'utf8')
    assert.ok(new X509Certificate(certificate).checkPrivateKey(key), name)
  }
}

test('of commands that write one certificate one succeeds, and its key lies beside it', async () => {
  for (const made of ['ca init', 'ca intermediate europe'])
    assert.equal((await Promise.all([0, 1].map(() => myelin(made)))).filter(succeeded).length, 1)
  const names = ['one', 'two', 'two']
  const issued = await Promise.all(names.map((name) => myelin(`ca issue ${name} --out ${out}`)))
  assert.equal(issued.filter(succeeded).length, 2)
  for (const { code, stderr } of issued)
    if (code !== 0) assert.match(stderr, /two\.(?:pem|key) exists/)
  assert.deepEqual(readdirSync(out).toSorted(), ['one.key', 'one.pem', 'two.key', 'two.pem'])
  requirePairs()

  await using server = startMyelin(
    `ca serve --ca ${ca} --http 127.0.0.1:0 --https 127.0.0.1:0 --json`.split(' '),
  )
  const at = /https:[^"]*/.exec(await server.line(/"https"/))?.[0]
  const token = (await myelin(`ca token lab --at ${at}`)).stdout.trim()
  const enrolled = await Promise.all(
    ['lab-1', 'lab-2'].map((name) =>
      runMyelin(`ca enrol ${token} --name ${name} --out ${out}`.split(' ')),
    ),
  )
  assert.equal(enrolled.filter(succeeded).length, 1)
  for (const { code, stderr } of enrolled) if (code !== 0) assert.match(stderr, /token_used/)
  requirePairs()
  const revoked = await Promise.all([0, 1].map(() => myelin('ca revoke two')))
  // The later one comes to the same, or hears that there is none any more.
  assert.ok(revoked.some(succeeded))
  const late = await myelin('ca revoke two')
  assert.match(late.stderr, /no valid certificate for "two".*ca show/)
  const shown = (await myelin('ca show')).stdout
  const serials = shown.match(/^[0-9a-f]{30,40}(?= )/gm) ?? []
  // Those of the two issuers and the server, and three for agents.
  assert.deepEqual([serials.length, new Set(serials).size], [6, 6], shown)
})
