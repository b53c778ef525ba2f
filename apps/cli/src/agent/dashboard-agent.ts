// An agent that only serves its dashboard, for as long as a command runs. It reads no settings, so it has no peers and
// listens for none.

import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { assert, silentLogger } from '@myelin/base'
import { callAgent } from '@myelin/daemon/control/call'
import { loadConfiguration, startDaemon } from '@myelin/node'

export async function serveDashboard(
  home: string,
): Promise<AsyncDisposable & { link(): Promise<string> }> {
  const loaded = loadConfiguration({ code: { name: 'swarm', http: { port: await freePort() } } })
  assert(loaded.ok, 'a name and a port are valid settings')
  const daemon = await startDaemon({ configuration: loaded.value, home, logger: silentLogger })
  return {
    link: async () => (await callAgent(home, 'dashboard', {})).url,
    [Symbol.asyncDispose]: daemon.close,
  }
}

/** Without a port, it would take the usual one, at which coding agents expect the agent of the machine. */
async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}
