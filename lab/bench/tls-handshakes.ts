// How long a TLS handshake takes as Chromium, and as Node.js does it: both in turns, with the same server.

import { once } from 'node:events'
import { type AddressInfo, connect as connectTcp } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect, createServer } from 'node:tls'
import { BrowserSocket } from '../../features/htx/src/feature/client/browser-socket.ts'
import { chromiumTemplate, currentChromium } from '../../features/htx/src/tls/index.ts'
import { systemRandom } from '../../packages/base/src/system.ts'

export interface HandshakeTimes {
  readonly browserMs: number
  readonly nodeMs: number
}

/** Returns the medians of `count` handshakes each. Both sides of them run here. */
export async function measureHandshakes(
  identity: { readonly key: string; readonly cert: string },
  count: number,
): Promise<HandshakeTimes> {
  const server = createServer(identity, (socket) => socket.on('error', () => {}).resume())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const template = chromiumTemplate(currentChromium)
  if (template === undefined) throw new Error('there is no template')
  const asBrowser = () => {
    const [nothing, accept] = [() => {}, () => undefined]
    const base = { template, host: 'localhost', random: systemRandom, nowMs: () => Date.now() }
    const socket = connectTcp({ port, host: '127.0.0.1' })
    return new BrowserSocket(socket, { ...base, verifyServer: accept, onTicket: nothing })
  }
  const asNode = () =>
    connect({ port, host: '127.0.0.1', servername: 'localhost', rejectUnauthorized: false })
  const times: Record<'browser' | 'node', number[]> = { browser: [], node: [] }
  for (let i = 0; i < count; i += 1) {
    times.browser.push(await timeOf(asBrowser))
    times.node.push(await timeOf(asNode))
  }
  await new Promise((resolve) => server.close(resolve))
  return { browserMs: median(times.browser), nodeMs: median(times.node) }
}

async function timeOf(open: () => Duplex): Promise<number> {
  const startMs = performance.now()
  const socket = open()
  await once(socket, 'secureConnect')
  const tookMs = performance.now() - startMs
  socket.destroy()
  return tookMs
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0
}
