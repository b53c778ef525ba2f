// Shares in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { LineClient, puppetCommand } from '@myelin/fixtures/shares/line-client'
import { randomText } from '@myelin/fixtures/transfers/payload'
import type { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import { localControl, type NodeAgent } from '@myelin/node'
import { pipeLink } from '../src/link.ts'
import { RemoteServer } from '../src/mcp/remote-server.ts'

async function controls(scene: Scene) {
  const [ann, bob] = await scene.agents(['ann', 'bob'])
  const at = (agent: NodeAgent) => scene.opened.use(localControl({ agent, clock: scene.clock }))
  const offer = { name: 'it', peers: [ann.id], roles: [] }
  return { user: at(ann), owner: at(bob), offer, remote: { peer: bob.id, name: 'it' } }
}

export const transfers: Transfers = [
  {
    name: 'file',
    feature: 'shares',
    async run(scene) {
      const { user, owner, offer, remote } = await controls(scene)
      const [path, folder] = [join(scene.folder, 'file'), join(scene.folder, 'received')]
      await (await owner.follow('share-folder', { ...offer, folder, quotaBytes: 1e9 })).next()
      await scene.carry(async (payload, receive) => {
        writeFileSync(path, payload)
        await Array.fromAsync(await user.follow('share-send', { ...remote, path }))
        for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true }))
          if (entry.isFile() && entry.name === 'file')
            receive(readFileSync(join(entry.parentPath, entry.name)))
      })
    },
  },
  {
    name: 'port',
    feature: 'shares',
    async run(scene) {
      const { user, owner, offer, remote } = await controls(scene)
      await scene.carry(async (payload, receive) => {
        const host = '127.0.0.1'
        const server = createServer((socket) => socket.on('error', () => {}).end(payload))
        scene.opened.defer(() => void server.close())
        await once(server.listen(0, host), 'listening')
        const { port } = server.address() as AddressInfo
        await (await owner.follow('share-port', { ...offer, host, port })).next()
        const { value } = await (await user.follow('share-forward', { ...remote, port: 0 })).next()
        for await (const chunk of connect(value.port, host)) receive(chunk)
      })
    },
  },
  {
    name: 'tool-server',
    feature: 'shares',
    async run(scene) {
      const { user, owner, offer, remote } = await controls(scene)
      const server = { command: puppetCommand, environment: {}, folder: scene.folder }
      await (await owner.follow('share-command', { ...offer, ...server })).next()
      const [input, output, stop] = [new PassThrough(), new PassThrough(), new AbortController()]
      scene.opened.defer(() => stop.abort())
      const open = async (signal: AbortSignal) =>
        (await user.call('share-connect', remote, { signal })).link ?? assert.fail()
      const parts = { title: 'bob/it', client: pipeLink(input, output), open, note() {} }
      void new RemoteServer({ ...parts, clock: scene.clock }).serve(stop.signal)
      const client = new LineClient(output, input)
      await client.initialize()
      await scene.measure(async () => {
        const text = randomText(scene.link.payloadBytes / 2)
        client.send({
          id: 'echo',
          method: 'tools/call',
          params: { name: 'echo', arguments: { text } },
        })
        await scene.until(() => client.unread.length > 0)
        const [{ result, error }] = client.unread
        assert.ok(result?.text === text, error?.message ?? 'the answer differs')
        return 2 * text.length
      })
    },
  },
]
