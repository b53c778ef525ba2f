// Values on their way through the commands of vaults and clusters, and through pipes.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { startMembers } from '@myelin/fixtures/command/member'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

const root = mkdtempSync(join(tmpdir(), 'myelin-values-'))
after(() => rmSync(root, { recursive: true }))

const run = (line: string, input: string | Uint8Array = '') =>
  runMyelin(line.split(' '), { cwd: join(root, 'alice'), input })

async function ok(line: string, input?: string | Uint8Array) {
  const result = await run(line, input)
  assert.equal(result.code, 0, `${line}: ${result.stderr}`)
  return result
}

test('bytes come back from pipes, an export is imported, and a bad one changes nothing', {
  tags: ['slow'],
}, async () => {
  await using open = new AsyncDisposableStack()
  await startMembers(root, ['alice'], open)
  const bytes = Buffer.concat([Buffer.of(0xff), randomBytes(300_000)])
  const inVaults = async () => {
    await Promise.all([ok('vault create a'), ok('vault create b')])
    await ok('vault set a file -', bytes)
    const { stdout: lines } = await ok('vault export a')
    const bad = await run('vault import b', `{"key":"early","payload":1}\n${lines.slice(0, -9)}`)
    assert.deepEqual([bad.code, /line 2 .* nothing was imported/.test(bad.stderr)], [1, true])
    assert.equal((await ok('vault import b -', lines)).stdout, 'imported 1 entry into b\n')
    assert.ok(bytes.equals((await ok('vault get b file --raw')).bytes))
    assert.equal((await ok('vault delete b file')).stdout, 'deleted file\n')
    assert.equal((await ok('vault get b')).stdout, '')
  }
  const inCluster = async () => {
    await ok('cluster start')
    await Promise.all([ok('cluster put a/file -', bytes), ok('cluster put b 1')])
    assert.ok(bytes.equals((await ok('cluster get a/file --raw')).bytes))
    assert.equal((await ok('cluster list a/')).stdout, 'a/file\n')
    assert.equal((await ok('cluster delete a/file')).stdout, 'deleted a/file\n')
    assert.equal((await ok('cluster list')).stdout, 'b\n')
  }
  await Promise.all([inVaults(), inCluster()])
})

test('without a daemon, an export gives back an import and warns of nothing', {
  tags: ['slow'],
}, async () => {
  const cwd = mkdtempSync(join(root, 'alone-'))
  const entries = Array.from({ length: 20 }, (_, at) => {
    return { key: at === 0 ? '' : `${100 + at}`, payload: at, encoding: 'json' }
  })
  const input = entries.map((entry) => `${JSON.stringify(entry)}\n`).join('')
  for (const line of ['init bob --listen /ip4/127.0.0.1/tcp/0', 'vault create a', 'vault import a'])
    assert.equal((await runMyelin(line.split(' '), { cwd, input })).code, 0, line)
  const { stdout, stderr } = await runMyelin(['vault', 'export', 'a'], { cwd })
  assert.deepEqual([stdout, stderr], [input, ''])
})
