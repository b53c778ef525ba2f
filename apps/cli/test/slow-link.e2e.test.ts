import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { slowListener } from '@myelin/fixtures/networks/slow-listener'
import { createAgent } from '@myelin/node'

const loopback = '/ip4/127.0.0.1/tcp/0'

test('on a slow link, send and publish report success only when the message has arrived', {
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const here = { cwd: mkdtempSync(join(tmpdir(), 'myelin-')) }
  opened.defer(() => rmSync(here.cwd, { recursive: true }))
  const transports = [slowListener({ delayMs: 50, bytesPerSecond: 100_000 })]
  const host = opened.use(await createAgent({ name: 'host', listen: [loopback], transports }))
  let count = 0
  host.handle('data', () => void count++)
  host.topics.subscribe('news', () => void count++)
  writeFileSync(join(here.cwd, 'payload'), randomBytes(500_000))
  await runMyelin(['init', '--name', 'caller', '--listen', loopback], here)
  await runMyelin(['join', await host.invite({ roles: ['member'] }), '--role', 'member'], here)
  await opened.use(startMyelin(['up'], here)).line(/^address/)
  for (const [i, words] of ['send host data', 'publish news'].entries()) {
    const { code, stderr } = await runMyelin([...words.split(' '), '@payload'], here)
    assert.deepEqual([code, count], [0, i + 1], stderr)
  }
})
