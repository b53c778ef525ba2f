// `myelin bundle …` as processes of their own: what one has sent lies on disk for the next.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

test('a bundle is sent, listed and received, each by a command of its own', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-bundle-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const environment = { MYELIN_DTN__IS_ON: 'true' }
  const json = async <Document>(...words: readonly string[]) => {
    const { code, stdout, stderr } = await runMyelin([...words, '--json'], { cwd, environment })
    assert.equal(code, 0, stderr)
    return JSON.parse(stdout) as Document
  }
  const { agent } = await json<{ agent: string }>('init')
  const endpoint = `dtn://${agent}/box`
  const sent = await json<{ id: string }>('bundle', 'send', endpoint, 'all well', '--hours', '2')
  type Listed = { bundles: readonly { id: string; destination: string }[] }
  const { bundles } = await json<Listed>('bundle', 'list')
  assert.deepEqual(
    bundles.map(({ id, destination }) => [id, destination]),
    [[sent.id, endpoint]],
  )
  const received = await runMyelin(['bundle', 'receive'], { cwd, environment })
  assert.match(received.stdout, /8 bytes:\nall well\n$/)
})
