// What it costs to be behind a web site: the same agents over HTX and over plain TLS.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAgent, type NodeAgent } from '../../runtime/node/src/index.ts'
import { type Bench, type Contest, defineBench } from './harness.ts'
import { connectionBytes } from './htx-memory.ts'
import { measureHandshakes } from './tls-handshakes.ts'

const layers = ['htx', 'tls', 'ws'] as const
const names = { htx: 'behind a web site', tls: 'over TLS', ws: 'in a WebSocket' } as const
const suffixes = { htx: '/htx', tls: '/tls', ws: '/tls/ws/htx' } as const
const mebibyte = new Uint8Array(2 ** 20).fill(7)

export const bench: Bench = defineBench({
  name: 'htx',
  summary: 'Agents behind a web site, beside the same agents over TLS.',
  layer: 'agents in one process',
  open: async ({ isQuick = false }) => {
    const open = new AsyncDisposableStack()
    const tls = certificate()
    const { agents, hosts } = await connected(open, tls)
    const count = isQuick ? 8 : 100
    return {
      contests: [
        {
          title: 'throughput',
          metrics: [
            {
              metric: 'messages of 1 MiB',
              unit: 'MB/s',
              goals: [{ atLeast: 100 }, { peer: names.tls, atLeast: 0.8 }],
            },
          ],
          contenders: layers.map((layer) => ({
            name: names[layer],
            sample: async () => {
              const startMs = performance.now()
              const host = hosts[layer].id
              for (let i = 0; i < count; i += 1) await agents[layer].send(host, 'data', mebibyte)
              // The answer comes after everything before it was handled.
              await agents[layer].request(host, 'json', 0)
              return [(count * 2 ** 20) / 1000 / (performance.now() - startMs)]
            },
          })),
        },
        {
          title: 'handshake',
          metrics: [
            { metric: 'TLS handshake like Chromium', unit: 'ms' },
            { metric: 'what that adds to TLS of Node.js', unit: 'ms', goals: [{ atMost: 5 }] },
          ],
          contenders: [
            {
              name: names.htx,
              sample: async () => {
                const { browserMs, nodeMs } = await measureHandshakes(tls, isQuick ? 5 : 100)
                return [browserMs, browserMs - nodeMs]
              },
            },
          ],
        },
        {
          title: 'connecting',
          metrics: [{ metric: 'time to connect', unit: 'ms' }],
          contenders: layers.map((layer) => ({
            name: names[layer],
            sample: async () => {
              const times: number[] = []
              for (let i = 0; i < (isQuick ? 2 : 20); i += 1) {
                await agents[layer].disconnect(hosts[layer].id)
                const startMs = performance.now()
                await agents[layer].connect(hosts[layer].id)
                times.push(performance.now() - startMs)
              }
              return [times.sort((a, b) => a - b)[Math.floor(times.length / 2)] ?? 0]
            },
          })),
        },
        memoryContest(tls, isQuick ? 5 : 150),
      ],
      [Symbol.asyncDispose]: () => open.disposeAsync(),
    }
  },
})

type Layer = (typeof layers)[number]

function memoryContest(tls: { key: string; cert: string }, count: number): Contest {
  return {
    title: 'memory',
    roundsMax: 1,
    isCold: true,
    metrics: [
      { metric: 'heap and buffers of an idle connection, both ends', unit: 'kB' },
      { metric: 'resident memory of it', unit: 'kB' },
    ],
    contenders: layers.map((layer) => ({
      name: names[layer],
      sample: async () =>
        (await connectionBytes(tls, suffixes[layer], count)).map((bytes) => bytes / 1000),
    })),
  }
}

async function connected(open: AsyncDisposableStack, tls: { key: string; cert: string }) {
  const start = async (name: string, listen: string[]) =>
    open.use(await createAgent({ name, listen, tls: { ...tls, ca: tls.cert } }))
  const [agents, hosts] = [{}, {}] as [Record<Layer, NodeAgent>, Record<Layer, NodeAgent>]
  for (const layer of layers) {
    hosts[layer] = await start(`${layer}-host`, [`/ip4/127.0.0.1/tcp/0${suffixes[layer]}`])
    agents[layer] = await start(layer, [])
    hosts[layer].handle('data', () => {})
    hosts[layer].handle('json', () => 0)
    await agents[layer].join(await hosts[layer].invite({ roles: ['member'] }), {
      roles: ['member'],
    })
  }
  return { agents, hosts }
}

function certificate(): { key: string; cert: string } {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-htx-'))
  const [key, cert] = ['key.pem', 'cert.pem'].map((name) => join(folder, name)) as [string, string]
  try {
    const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site'
    const name = '-addext subjectAltName=IP:127.0.0.1'
    execFileSync(
      'openssl',
      [...words.split(' '), ...name.split(' '), '-keyout', key, '-out', cert],
      { stdio: 'ignore' },
    )
    return { key: readFileSync(key, 'utf8'), cert: readFileSync(cert, 'utf8') }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
