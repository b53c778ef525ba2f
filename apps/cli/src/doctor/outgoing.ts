// Checks whether an agent can connect to others: its proxy, its latest join, and addresses of peers.

import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import { failedJoin, trialTransport } from '@myelin/agent/dial-check'
import { fileStore } from '@myelin/base/system'
import { usageError } from '@myelin/command'
import { hiddenFolder, isolationFileName } from '@myelin/feature'
import { decodeJoinToken } from '@myelin/identity'
import { readAddress, type StreamTransport, splitPeer } from '@myelin/transport'
import { chooseProxy } from '@myelin/transport/proxy'
import type { AgentSettings } from '../agent/agent-home.ts'
import type { Finding } from './finding.ts'

const failedJoinShownMs = 86_400_000
const about = 'dial'

/** `target` is a join token or an address. A running agent reports on its peers itself. */
export async function examineOutgoing(
  settings: AgentSettings,
  { target, isRunning }: { readonly target: string | undefined; readonly isRunning: boolean },
): Promise<Finding[]> {
  const { home, configuration } = settings
  const asked = target === undefined ? undefined : addressesOf(target)
  if (existsSync(join(home, isolationFileName)))
    return asked ? [{ about, state: 'fault', says: 'a dark domain dials no address itself' }] : []
  let transport: StreamTransport
  try {
    transport = trialTransport(configuration)
  } catch (error) {
    return [{ about, state: 'fault', says: (error as Error).message }]
  }
  // A peer that is hidden behind onion routes must not see the address of this machine.
  const hidesAny = globSync('*', { cwd: join(home, hiddenFolder) }).length > 0
  const peers = (isRunning || hidesAny ? [] : configuration.peers)
    .map(splitPeer)
    .flatMap(({ address, peer = '' }) => (configuration.onion.hide.includes(peer) ? [] : address))
  const addresses = (asked ?? peers).filter((address) => transport.handles(address))
  if (asked && addresses.length === 0)
    throw usageError('--dial tries only TCP, TLS and WebSocket; give an address of these')
  const dials = await Promise.all(addresses.map((address) => tryAddress(transport, address)))
  const isFault = asked && dials.every(({ state }) => state !== 'ok')
  return [
    ...judgeProxy(settings),
    ...(asked ? [] : await examineJoin(home)),
    ...dials.map((one): Finding => (isFault ? { ...one, state: 'fault' } : one)),
  ]
}

function addressesOf(target: string): readonly string[] {
  const token = decodeJoinToken(target)
  if (token.ok) return token.value.addresses
  const address = readAddress(target)
  if (address !== undefined) return [address]
  throw usageError('--dial needs a whole join token, or an address such as wss://example.org')
}

async function tryAddress(transport: StreamTransport, address: string): Promise<Finding> {
  try {
    const stream = await transport.dial(address)
    stream.destroy()
    return { about, state: 'ok', says: `${address} accepts connections` }
  } catch (error) {
    return { about, state: 'warning', says: (error as Error).message }
  }
}

function judgeProxy({ configuration }: AgentSettings): Finding[] {
  const { url, user, useEnvironment } = configuration.proxy
  const proxy = chooseProxy({ url, user, useEnvironment })
  if (proxy === undefined) return []
  if (!proxy.server.ok) return [{ about: 'proxy', state: 'warning', says: proxy.server.fault }]
  const { name, authorization } = proxy.server.value
  const says = `${proxy.source} names ${name}, ${authorization ? 'with' : 'without'} a login`
  return [{ about: 'proxy', state: 'ok', says }]
}

/** One line for each address. */
async function examineJoin(home: string): Promise<Finding[]> {
  const failed = await failedJoin(fileStore(home))
  if (failed === undefined || Date.now() - failed.atMs > failedJoinShownMs) return []
  const mend = 'to try a token without using it up: myelin doctor --dial -'
  return `the latest join has failed: ${failed.reason}`.split(' | ').map((says, at, all) => ({
    about: 'join',
    state: 'warning',
    says,
    ...(at === all.length - 1 && { mend }),
  }))
}
