// Calls of an echo tool through a share, beside Streamable HTTP.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { mcpPrograms, sdk } from '@myelin/fixtures/shares/mcp-programs'
import type { Contest } from '../harness.ts'
import { Daemons, timeMs } from './daemons.ts'

const server = [
  process.execPath,
  resolve(import.meta.dirname, 'echo-server.mjs'),
  mcpPrograms.folder,
]
const relay = [process.execPath, resolve(import.meta.dirname, 'bare-relay.mjs')]
const rival = 'Streamable HTTP'

export async function* callContests(isQuick: boolean): AsyncGenerator<Contest> {
  await using daemons = new Daemons()
  await daemons.join('127.0.0.1')
  await daemons.start(
    [...daemons.myelin('ann', 'mcp share echo --to bob'), '--', ...server],
    /sharing/,
  )
  const use = daemons.myelin('bob', 'mcp use ann/echo')
  const port = Number((await daemons.start([...server, 'http'], /^\d+\n/)).said)
  const http = new (sdk('client').StreamableHTTPClientTransport)(
    new URL(`http://127.0.0.1:${port}/mcp`),
  )
  const clients = {
    myelin: await connect(stdio(use)),
    [rival]: await connect(http),
    'three bare relays': await connect(stdio([...relay, ...relay, ...relay, ...server])),
    'the server alone, over stdio': await connect(stdio(server)),
  }
  for (const client of Object.values(clients)) daemons.defer(() => client.close())
  for (const [size, bytes, count] of [
    ['1 KiB', 2 ** 10, 1000],
    ['1 MiB', 2 ** 20, 60],
  ] as const) {
    const text = randomBytes(bytes).toString('base64').slice(0, bytes)
    yield {
      title: `calls, ${size}`,
      metrics: [
        { metric: `echo tool, ${size}, p50`, unit: 'ms', goals: [{ peer: rival, atMost: 1 }] },
      ],
      contenders: Object.entries(clients).map(([name, client]) => ({
        name,
        sample: async () => [await medianCallMs(client, text, isQuick ? 3 : count)],
      })),
    }
  }
  yield {
    title: 'calls, start',
    metrics: [
      { metric: 'first answer, beyond the server alone', unit: 'ms', goals: [{ atMost: 1000 }] },
    ],
    contenders: [
      { name: 'myelin', sample: async () => [(await startMs(use)) - (await startMs(server))] },
    ],
  }
}

function stdio([command, ...args]: readonly string[]): object {
  return new (sdk('client/stdio').StdioClientTransport)({ command, args })
}

async function connect(transport: object): Promise<Loose> {
  const client = new (sdk('client').Client)({ name: 'bench', version: '1' })
  await client.connect(transport)
  return client
}

async function startMs(command: readonly string[]): Promise<number> {
  let client: Loose
  const ms = await timeMs(async () => {
    client = await connect(stdio(command))
  })
  await client.close()
  return ms
}

async function medianCallMs(client: Loose, text: string, count: number): Promise<number> {
  const call = async (): Promise<void> => {
    const { content } = await client.callTool({ name: 'echo', arguments: { text } })
    assert.ok(content[0].text === text)
  }
  const times: number[] = []
  while (times.length < count) times.push(await timeMs(call))
  return times.sort((a, b) => a - b)[count >> 1] as number
}
