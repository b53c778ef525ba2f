// The folder of a site answers as an ordinary web server does, over HTTP/1.1 and HTTP/2.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { type IncomingHttpHeaders, request } from 'node:http'
import { connect, createServer as createModernServer } from 'node:http2'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { webSite } from '../../src/feature/server/web-site.ts'

type Answer = { status: number; headers: IncomingHttpHeaders; body: string }

const dotfiles = ['.env', '.git/config', '.git/index.html', 'a b/.htpasswd', '.well-known/.secret']
const files = [
  ...dotfiles,
  'index.html',
  'a b/index.html',
  'app.mjs',
  'app.wasm',
  '.well-known/a%.txt',
  '../outside',
]

async function folderSite(t: TestContext, version: string) {
  const top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), '.site-')))
  const folder = join(top, 'www')
  for (const name of files) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true })
    fs.writeFileSync(join(folder, name), '0123456789')
  }
  const thrown: unknown[] = []
  const site = webSite(folder, undefined, (cause) => thrown.push(cause))
  const server =
    version === 'HTTP/2' ? createModernServer(site.answer) : createServer((one) => site.take(one))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const session = version === 'HTTP/2' ? connect(`http://127.0.0.1:${port}`) : undefined
  t.after(() => {
    session?.destroy()
    server.close()
    site[Symbol.dispose]()
    fs.rmSync(top, { recursive: true })
    assert.deepEqual(thrown, [])
  })
  const send = (path: string, headers = {}, method = 'GET') =>
    session?.request({ ':path': path, ':method': method, ...headers }).end() ??
    request({ host: '127.0.0.1', port, path, method, headers, agent: false }).end()
  const ask = async (...given: Parameters<typeof send>): Promise<Answer> => {
    const asking = send(...given)
    const [head] = await once(asking, 'response')
    if (session === undefined)
      return { status: head.statusCode, headers: head.headers, body: await text(head) }
    return { status: head[':status'], headers: head, body: await text(asking as never) }
  }
  return { folder, send, ask }
}

for (const version of ['HTTP/1.1', 'HTTP/2']) {
  test(`a folder has types, ranges and conditional requests over ${version}`, async (t) => {
    const { ask } = await folderSite(t, version)
    const types = []
    for (const path of ['/', '/app.mjs', '/app.wasm?v=1', '/.well-known/a%25.txt'])
      types.push((await ask(path)).headers['content-type']?.split(';')[0])
    assert.deepEqual(types, ['text/html', 'text/javascript', 'application/wasm', 'text/plain'])
    const head = await ask('/', {}, 'HEAD')
    assert.deepEqual([head.status, head.headers['content-length'], head.body], [200, '10', ''])
    const part = await ask('/', { range: 'bytes=2-4' })
    assert.deepEqual(
      [part.status, part.headers['content-range'], part.body],
      [206, 'bytes 2-4/10', '234'],
    )
    const beyond = await ask('/', { range: 'bytes=20-' })
    assert.deepEqual([beyond.status, beyond.headers['content-range']], [416, 'bytes */10'])
    const conditions = [
      { 'if-none-match': head.headers.etag },
      { 'if-modified-since': head.headers['last-modified'] },
      { 'if-match': '"other"' },
      { 'if-range': '"other"', range: 'bytes=2-4' },
    ]
    const answers = await Promise.all(conditions.map((headers) => ask('/', headers)))
    assert.deepEqual(
      answers.map(({ status }) => status),
      [304, 304, 412, 200],
    )
    assert.doesNotMatch(JSON.stringify([head, part, beyond, answers]), /myelin|send|express|node/i)
  })

  test(`a folder redirects, and refuses other methods and secrets over ${version}`, async (t) => {
    const { ask, folder } = await folderSite(t, version)
    const moved = await ask('//a%20b?x=1')
    assert.deepEqual([moved.status, moved.headers.location], [301, '/a%20b/?x=1'])
    assert.equal((await ask('/a%20b/')).body, '0123456789')
    for (const method of ['DELETE', 'POST', 'PUT']) {
      const { status, headers } = await ask('/', {}, method)
      assert.deepEqual([status, headers.allow], [405, 'GET, HEAD'])
    }
    await (await createAgent({ home: join(folder, 'home') })).close()
    const seen = ({ status, headers, body }: Answer) => [status, Object.keys(headers), body]
    const missing = seen(await ask('/missing'))
    const hidden = ['/home', '/home/', '/home/agent.key', '/../outside', '/%2e%2e/outside']
    hidden.push(
      ...dotfiles.map((name) => encodeURI(`/${name}`)),
      '/.git',
      '/%2eenv',
      '/a%20b/../.env',
    )
    for (const path of [...hidden, '/app.mjs/', '/%', '/%00'])
      assert.deepEqual(seen(await ask(path, { range: 'bytes=0-1' })), missing, path)
    assert.equal(missing[0], 404)
  })

  test(`a visitor who leaves keeps no file open over ${version}`, {
    skip: process.platform !== 'linux',
  }, async (t) => {
    const { send, ask, folder } = await folderSite(t, version)
    fs.truncateSync(join(folder, 'app.wasm'), 2 ** 30)
    for (let count = 0; count < 40; count += 1) {
      const asking = send('/app.wasm')
      asking.on('error', () => {})
      await (count % 2 === 0 ? once(asking, 'response') : new Promise(setImmediate))
      asking.destroy()
    }
    await ask('/')
    const opened = () => fs.readdirSync('/proc/self/fd').map((one) => `/proc/self/fd/${one}`)
    const isLarge = (path: string) => fs.statSync(path, { throwIfNoEntry: false })?.size === 2 ** 30
    await eventually(() => !opened().some(isLarge))
  })
}
