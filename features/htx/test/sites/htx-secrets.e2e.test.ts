import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { webSite } from '../../src/feature/server/web-site.ts'

test('a site does not serve a home within its folder', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-site-'))
  await (await createAgent({ home: join(folder.path, 'home') })).close()
  writeFileSync(join(folder.path, 'index.html'), 'hello')
  await using server = createServer((socket) => site.take(socket)).listen(0, '127.0.0.1')
  using site = webSite(folder.path)
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  assert.equal((await fetch(url, { method: 'HEAD' })).status, 200)
  assert.equal((await fetch(`${url}home/agent.key`, { method: 'HEAD' })).status, 404)
})
