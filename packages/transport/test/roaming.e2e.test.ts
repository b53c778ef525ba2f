import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { runTool, verifies } from '@myelin/testkit'
import { noOpenssl } from './quic-engines.ts'

/** A network of its own, with the right to change it. */
const namespace = ['--user', '--map-root-user', '--net']
const isPossible = spawnSync('unshare', [...namespace, 'ip', 'link']).status === 0
const noNamespaces = !isPossible && 'this system permits no network namespaces'

test('a connection survives when the system takes away the address of the client', {
  skip: noOpenssl || noNamespaces,
}, async () => {
  verifies('R268')
  assert.equal(await outputOf('quic-moving.ts'), '10.9.0.2\n')
})

test('a connection over TCP ends then, so that another one can be dialled', {
  skip: noNamespaces,
}, async () => {
  assert.match(await outputOf('tcp-moving.ts'), /has moved from 10\.9\.0\.2 to 10\.9\.0\.3/)
})

async function outputOf(name: string): Promise<string> {
  const conditions = process.execArgv.filter((word) => /condition/.test(word))
  const words = [...namespace, process.execPath, ...conditions, join(import.meta.dirname, name)]
  const { code, stdout, stderr } = await runTool('unshare', words, { timeoutMs: 30_000 })
  assert.equal(code, 0, stderr)
  return stdout
}
