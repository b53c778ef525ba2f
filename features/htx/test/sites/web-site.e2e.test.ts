// The site in front of an agent, over HTTP/1.1 and HTTP/2: files, and another server.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { anyPort, openHtx, portOf, skip } from '@myelin/fixtures/htx/htx-scene'

const folder = mkdtempSync(join(tmpdir(), 'myelin-site-'))
writeFileSync(join(folder, 'index.html'), '<h1>Recipes</h1>')
after(() => rmSync(folder, { recursive: true }))

async function openSite(site: string) {
  const listener = await openHtx({ site }).listen(anyPort, () => assert.fail('an agent'))
  return { url: `https://127.0.0.1:${portOf(listener)}`, close: () => listener.close() }
}

/** Asks for a page over HTTP/2. */
async function visit(url: string, headers: Readonly<Record<string, string>>): Promise<string> {
  const session = connect(url, { rejectUnauthorized: false })
  const stream = session.request({ ':path': '/', ...headers })
  const [answer] = await once(stream, 'response')
  const chunks: Buffer[] = []
  for await (const chunk of stream) chunks.push(chunk as Buffer)
  session.close()
  return `${answer[':status']} ${Buffer.concat(chunks)}`
}

test('a visitor gets files over HTTP/2, with a wrong ticket too', { skip }, async () => {
  const { url, close } = await openSite(folder)
  assert.equal(await visit(url, {}), '200 <h1>Recipes</h1>')
  const cookie = `__Host-bn=${'A'.repeat(180)}`
  assert.equal(await visit(url, { cookie }), '200 <h1>Recipes</h1>')
  assert.match(await visit(url, { ':path': '/%2e%2e/key.pem' }), /^404/)
  await close()
})

test('a visitor gets what another server says', { skip }, async () => {
  const server = createServer((asked, answer) => {
    const { host, cookie } = asked.headers
    answer.setHeader('keep-alive', 'timeout=9')
    asked.on('data', () => {}).on('end', () => answer.end(`${asked.method} ${host} ${cookie}`))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { url, close } = await openSite(
    `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  )
  const host = url.slice('https://'.length)
  assert.equal(await visit(url, { cookie: 'a=1' }), `200 GET ${host} a=1`)
  await close()
  server.close()
})
