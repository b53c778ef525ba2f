// The agent shares one tool and a folder with its members. Liars open them, and send changed lines.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { ByteWriter } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { localControl } from '@myelin/node'
import { answerMs, inTheEnd, type OpenSubject } from '../subject.ts'

const empty = hash('sha256', '')
const call = (id: number, name: string) => ({
  jsonrpc: '2.0',
  id,
  method: 'tools/call',
  params: { name },
})
const talks: readonly (readonly object[])[] = [
  [{ kind: 'offers' }],
  [{ kind: 'mcp', name: 'it' }, call(0, 'open'), call(1, 'hidden')],
  ...['a/b', '../../../b'].map((path) => [
    ...[
      { kind: 'files', name: 'it' },
      { source: empty, version: empty, count: 2 },
    ],
    ...[{ path: 'a' }, { path, bytes: 0 }, { sha256: empty }, {}],
  ]),
  ...['.', 'a/b', '..', '/', 'l/..'].map((target) => [
    { kind: 'files', name: 'it' },
    { source: empty, version: empty, count: 3 },
    ...[{ path: 'a' }, { link: 'a/l', target: '.' }, { link: 'a/m', target }, {}],
  ]),
]

export const openShares: OpenSubject = async (scene) => {
  const { random, twister } = scene
  const root = mkdtempSync(join(tmpdir(), 'myelin-shares-'))
  scene.opened.defer(() => rmSync(root, { recursive: true, force: true }))
  writeFileSync(join(root, 'file'), '')
  const server = createServer(async (request, response) => {
    const { id, method, params } = JSON.parse((await text(request).catch(() => '')) || '{}')
    if (method === 'tools/call' && params.name !== 'open') scene.find('a hidden tool was called')
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result: {} }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  scene.opened.defer(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  return {
    start: async () => {
      const control = scene.life.use(localControl({ agent: scene.agent, clock }))
      const offered = { name: 'it', peers: [], roles: ['member'] }
      const folder = { folder: join(root, 'in'), quotaBytes: Number.MAX_SAFE_INTEGER }
      await (
        await control.follow('share-url', { ...offered, url, headers: {}, tools: ['open'] })
      ).next()
      await (await control.follow('share-folder', { ...offered, ...folder })).next()
    },
    generators: [
      {
        target: 'stream mesh-share',
        weight: 3,
        send: async ({ agent }) => {
          const lines = random.pick(talks).map((honest) => {
            const line = Buffer.from(
              `${JSON.stringify(random.chance(0.2) ? twister.value(honest) : honest)}\n`,
            )
            const frame = new ByteWriter().u32(line.length).put(line).finish()
            return random.chance(0.05) ? twister.bytes(frame) : frame
          })
          const stream = await agent.stream(scene.agent.id, 'mesh-share')
          for (const line of lines) stream.write(line)
          await delay(random.between(1, answerMs / 4))
          stream.finish()
          const isServed = /"jsonrpc"|"offset"|"name":"it"/.test(await text(stream))
          if (isServed && !scene.isMember(agent.id))
            scene.find('a peer without the role uses a share')
        },
      },
    ],
    check: async () => {
      await inTheEnd('a transfer', async () => {
        await using control = localControl({ agent: scene.cast.ann, clock })
        const params = { peer: scene.agent.id, name: 'it', path: join(root, 'file') }
        for await (const _ of await control.follow('share-send', params));
      })
      assert.deepEqual(readdirSync(root), ['file', 'in'], 'a file has left its folder')
      assert.ok(!readdirSync(join(root, 'in')).includes('b'), 'a file has left its transfer')
      for (const name of readdirSync(join(root, 'in'))) {
        const top = join(realpathSync(root), 'in', name, 'a')
        for (const link of [join(top, 'l'), join(top, 'm')].filter((one) => existsSync(one)))
          assert.ok(realpathSync.native(link).startsWith(top), 'a link leads out of its transfer')
      }
    },
  }
}
