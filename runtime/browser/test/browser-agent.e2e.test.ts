// An agent in a page, in a real browser, with an agent of this machine.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, test } from 'node:test'
import { mib } from '@myelin/base'
import type { SessionStream } from '@myelin/session'
import { verifies } from '@myelin/testkit'
import type { BrowserContext } from 'playwright-core'
import {
  inChromium,
  inPage,
  openAgent,
  openBrowser,
  openPage,
  openSite,
  type Site,
} from './browser-scene.ts'

const uploadBytes = 100 * mib
const downloadBytes = 10 * mib
const pieceBytes = mib / 4

const ends: (() => unknown)[] = []
let site: Site
let browser: BrowserContext

before(async () => {
  if (inChromium.skip !== false) return
  const t = { after: (end: () => unknown) => void ends.unshift(end) }
  site = await openSite(t)
  browser = await openBrowser(t)
})

after(async () => {
  for (const end of ends) await end()
})

test(
  'a page joins by a link, asks an agent of the machine, and answers it',
  inChromium,
  async (t) => {
    const agent = await openAgent(t, site)
    verifies('R112')
    agent.handle('json', ({ payload, from }) => ({ you: from, said: payload }))
    const page = await openPage(browser, site)
    const { id, answer, joinMs } = await inPage<{ id: string; answer: unknown; joinMs: number }>(
      page,
      { link: `${site.origin}/#${await agent.invite()}` },
      `const agent = await myelin.createAgent({ name: 'tab' })
    agent.handle('json', ({ payload }) => payload.toUpperCase())
    const startMs = performance.now()
    const peer = await agent.join(link)
    const joinMs = performance.now() - startMs
    const { payload } = await agent.request(peer, 'json', 'hello')
    return { id: agent.id, answer: payload, joinMs }`,
    )
    t.diagnostic(`the first handshake of a new page took ${Math.round(joinMs)} ms`)
    assert.deepEqual(answer, { you: id, said: 'hello' })
    const { payload } = await agent.request(id, 'json', 'from the machine')
    assert.equal(payload, 'FROM THE MACHINE')
  },
)

test('a page waits for its handlers for as long as its close allows', inChromium, async (t) => {
  const agent = await openAgent(t, site)
  agent.handle('json', ({ from }) => void agent.send(from, 'json', 'work').catch(() => {}))
  const ended = await inPage(
    await openPage(browser, site),
    { tokens: `${await agent.invite()} ${await agent.invite()}` },
    `const ended = []
    for (const options of [{}, { drainMs: 0 }]) {
      const agent = await myelin.createAgent({ name: 'tab' + ended.length })
      const begun = Promise.withResolvers()
      let hasEnded = false
      agent.handle('json', async () => {
        begun.resolve()
        await new Promise((resolve) => setTimeout(resolve, options.drainMs === 0 ? 9000 : 500))
        hasEnded = true
      })
      await agent.send(await agent.join(tokens.split(' ')[ended.length]), 'json', 'ready')
      await begun.promise
      await agent.close(options)
      ended.push(hasEnded)
    }
    return ended`,
  )
  assert.deepEqual(ended, [true, false])
})

test(
  'mail reaches a page that was closed in the meantime, which is the same agent then',
  inChromium,
  async (t) => {
    const agent = await openAgent(t, site)
    const first = await openPage(browser, site)
    const id = await inPage<string>(
      first,
      { token: await agent.invite() },
      `const agent = await myelin.createAgent({ name: 'tab', home: 'mail' })
    await agent.join(token)
    return agent.id`,
    )
    await first.close()
    const stored = agent.mail.send(id, 'json', 'while you were away')
    const second = await openPage(browser, site)
    await inPage(second, {}, `await myelin.createAgent({ name: 'tab', home: 'mail' })`)
    // The page has confirmed the mail, and is closed before it reads it.
    assert.equal((await stored).level, 'stored')
    await second.close()
    await agent.close({ drainMs: 0 })
    const third = await openPage(browser, site)
    const seen = await inPage(
      third,
      {},
      `const agent = await myelin.createAgent({ name: 'tab', home: 'mail' })
    const mail = await agent.mail.inbox().next({ timeoutMs: 10000 })
    await mail.ack()
    return { id: agent.id, payload: mail.payload }`,
    )
    assert.deepEqual(seen, { id, payload: 'while you were away' })
  },
)

test('streams carry 100 MB from a page and 10 MB to it', {
  ...inChromium,
  tags: ['slow'],
}, async (t) => {
  const agent = await openAgent(t, site)
  const { promise: uploaded, resolve } = Promise.withResolvers<string>()
  agent.handleStream('upload', (stream) => resolve(digest(stream)))
  agent.handleStream('download', async (stream: SessionStream) => {
    for (const piece of pieces(downloadBytes)) if (!stream.write(piece)) await stream.drained()
    await stream.finish()
  })
  const page = await openPage(browser, site)
  const downloaded = await inPage<string>(
    page,
    { token: await agent.invite(), uploadBytes, downloadBytes, pieceBytes },
    `const agent = await myelin.createAgent()
    const peer = await agent.join(token)
    const up = await agent.stream(peer, 'upload')
    for (let at = 0; at < uploadBytes; at += pieceBytes) {
      const piece = new Uint8Array(pieceBytes).fill(at / pieceBytes)
      if (!up.write(piece)) await up.drained()
    }
    await up.finish()
    const all = new Uint8Array(downloadBytes)
    let length = 0
    const down = await agent.stream(peer, 'download')
    for await (const piece of down) {
      all.set(piece, length)
      length += piece.length
    }
    const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', all.subarray(0, length)))
    return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('')`,
  )
  assert.equal(await uploaded, await digest(pieces(uploadBytes)))
  assert.equal(downloaded, await digest(pieces(downloadBytes)))
})

test('an agent refuses pages of an origin that its settings do not name', inChromium, async (t) => {
  const agent = await openAgent(t, site, { websocket: { origins: ['https://app.example.org'] } })
  const page = await openPage(browser, site)
  // Even a page that has got hold of a token.
  const code = await inPage(
    page,
    { token: await agent.invite() },
    `const agent = await myelin.createAgent()
    return await agent.join(token).then(() => 'joined', (error) => error.code)`,
  )
  assert.equal(code, 'TRANSPORT_HANDSHAKE')
  assert.deepEqual(agent.peers(), [])
})

test('a token leaves the roles that a page has given its issuer', inChromium, async (t) => {
  const agent = await openAgent(t, site)
  const page = await openPage(browser, site)
  const roles = await inPage(
    page,
    { first: await agent.invite(), second: await agent.invite(), third: await agent.invite() },
    `const agent = await myelin.createAgent()
    const rolesAfter = async (...given) => agent.trust.get(await agent.join(...given)).roles
    return [
      await rolesAfter(first, { roles: ['observer'] }),
      await rolesAfter(second),
      await rolesAfter(third, { roles: ['worker'] }),
    ]`,
  )
  assert.deepEqual(roles, [['observer'], ['observer'], ['worker']])
})

test('a page that trusts an agent no longer ends their session', inChromium, async (t) => {
  const agent = await openAgent(t, site)
  const page = await openPage(browser, site)
  const outcome = await inPage(
    page,
    { token: await agent.invite() },
    `const agent = await myelin.createAgent()
    const peer = await agent.join(token)
    await agent.trust.remove(peer)
    for (let i = 0; i < 1500 && agent.peers().length > 0; i += 1) await new Promise((go) => setTimeout(go, 20))
    return await agent.request(peer, 'json', 'hello').then(() => 'answered', (error) => error.code)`,
  )
  assert.equal(outcome, 'SESSION_NOT_TRUSTED')
})

test(
  'no script can read the identity key of a page, not even from its database',
  inChromium,
  async () => {
    const page = await openPage(browser, site)
    const found = await inPage<string[]>(
      page,
      {},
      `await (await myelin.createAgent({ home: 'keys' })).close()
    const resultOf = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
    const database = await resultOf(indexedDB.open('myelin keys'))
    const keys = await resultOf(database.transaction('keys').objectStore('keys').get('agent'))
    const read = (key, format) => crypto.subtle.exportKey(format, key).then(() => 'readable', (error) => error.name)
    return [await read(keys.identity, 'pkcs8'), await read(keys.sealing, 'raw')]`,
    )
    assert.deepEqual(found, ['InvalidAccessError', 'InvalidAccessError'])
  },
)

function* pieces(bytes: number): Generator<Uint8Array> {
  for (let at = 0; at < bytes; at += pieceBytes)
    yield new Uint8Array(pieceBytes).fill(at / pieceBytes)
}

async function digest(parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256')
  for await (const part of parts) hash.update(part)
  return hash.digest('hex')
}
