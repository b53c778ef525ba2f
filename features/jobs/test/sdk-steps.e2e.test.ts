// The protocol for steps over the bare socket, with nothing but what spec/sdk-protocol.md
// and spec/sdk-steps.md say.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger as logger } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { workerMethods } from '../src/feature/worker-protocol.ts'

const page = readFileSync(new URL('../../../spec/sdk-steps.md', import.meta.url), 'utf8')
const ops = { hello: 1, message: 6, call: 17, follow: 18 }

type Fields = Record<string, unknown>

function openSocket(path: string) {
  const socket = connect(path)
  const frames: { op: number; id: number; payload: string }[] = []
  let unread = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk])
    while (unread.length >= 4 && unread.length >= 4 + unread.readUInt32BE(0)) {
      const end = 4 + unread.readUInt32BE(0)
      const start = [6, 16, 18].reduce((at, field) => at + unread.readUInt16BE(field), 20)
      const payload = unread.toString('utf8', start, end)
      frames.push({ op: unread.readUInt8(4), id: unread.readUInt32BE(8), payload })
      unread = unread.subarray(end)
    }
  })
  let lastId = 0
  return {
    send(op: number, type: string, options: string, payload: string): number {
      const frame = Buffer.concat([Buffer.alloc(20), Buffer.from(type + options + payload)])
      frame.writeUInt32BE(frame.length - 4, 0)
      frame.writeUInt8(op, 4)
      frame.writeUInt32BE(++lastId, 8)
      frame.writeUInt16BE(type.length, 16)
      frame.writeUInt16BE(options.length, 18)
      socket.write(frame)
      return lastId
    },
    async read(id: number, isMessage: boolean): Promise<Fields> {
      const find = () =>
        frames.findIndex((one) => one.id === id && (one.op === ops.message) === isMessage)
      await eventually(() => find() >= 0, { what: `a frame for ${id}` })
      return JSON.parse(frames.splice(find(), 1)[0]?.payload || '{}')
    },
    [Symbol.dispose]: () => void socket.destroy(),
  }
}

test('the example of the page is what an agent says', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  await using _agent = await createAgent({ home: home.path, control: true, listen: [], logger })
  using door = openSocket(join(home.path, 'door.sock'))
  await door.read(door.send(ops.hello, '', '{"version":1}', ''), false)
  const lines = [...page.matchAll(/^([<>*]) (\S*) +(\{.*)$/gm)]
  assert.ok(lines.length > 30)
  // A word in capitals stands for the value that the agent first gives there.
  const known = new Map<string, unknown>()
  const fill = (json: string, got: Fields = {}) =>
    json.replaceAll(/"(\w+)": ([A-Z]+)\b/g, (_, field: string, word: string) => {
      return `"${field}": ${JSON.stringify(known.getOrInsert(word, got[field]))}`
    })
  let [channel, call] = [0, 0]
  for (const [line, mark, method = '', json = ''] of lines) {
    if (method === 'job-work') channel = door.send(ops.follow, method, '', fill(json))
    else if (mark === '>') call = door.send(ops.call, method, '', fill(json))
    else {
      const got = await door.read(mark === '*' ? channel : call, mark === '*')
      const check = mark === '*' ? assert.partialDeepStrictEqual : assert.deepStrictEqual
      check({ line, ...got }, { line, ...JSON.parse(fill(json, got)) })
    }
  }
  assert.match(`${known.get('REASON')}`, /not shipped$/)
})

test('the page names each parameter of job-step', () => {
  for (const name of Object.keys(workerMethods['job-step'].params))
    assert.ok(page.includes(`\`${name}`), name)
})
