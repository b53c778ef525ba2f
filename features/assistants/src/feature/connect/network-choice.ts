// The addresses that "myelin connect" is given: checked before they are stored, since an agent that
// cannot start takes the tools from every session, and looked at again when the agent runs.

import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeError, hasReason } from '@myelin/base'
import { usageError } from '@myelin/command'
import type { AgentConnection, AssistantsCommandHost } from '../client/command-host.ts'
import { hostHome } from '../client/host-home.ts'
import type { HostNetwork } from '../client/host-network.ts'
import type { TeamChoices } from './team-options.ts'

/** The methods of every agent that these steps use. */
export interface NetworkMethods {
  status: {
    params: Record<never, never>
    result: { readonly agent: string; readonly addresses: readonly string[] }
  }
  peers: {
    params: Record<never, never>
    result: { readonly peers: readonly { readonly agent: string }[] }
  }
}

export type NetworkChange = Partial<Omit<HostNetwork, 'reach'>>

const tcpForm = /^\/ip[46]\/([^/]+)\/tcp\/(\d+)$/
const meetingMs = 10_000
const lookMs = 100

/** Throws for an address that the agent could not use. */
export async function readNetworkChange(
  host: AssistantsCommandHost,
  { listen, announce, peer, relay }: TeamChoices,
): Promise<NetworkChange> {
  const read = async (option: string, setting: string, written: readonly string[]) => {
    if (written.includes('none') && written.length > 1)
      throw usageError(`--${option} none excludes other addresses; give one or the other`)
    const given = written.filter((one) => one !== 'none')
    return given.length === 0 ? [] : await host.readAddresses(setting, given)
  }
  const places = listen.map((one) => (/^\d+$/.test(one) ? `0.0.0.0:${one}` : one))
  const relays = relay.filter((one) => one !== 'self')
  const change = {
    ...(listen.length > 0 && { listen: await read('listen', 'listen', places) }),
    ...(announce.length > 0 && { announce: await read('announce', 'announce', announce) }),
    ...(peer.length > 0 && { peers: await read('peer', 'discovery.bootstrap', peer) }),
    ...(relay.length > 0 && {
      relays: await read('relay', 'relay.use', relays),
      isRelay: relay.includes('self'),
    }),
  }
  for (const address of change.listen ?? []) await requireFree(host, address)
  const vague = change.announce?.find((one) =>
    /^\/ip[46]\/(?:0\.0\.0\.0|::)\/|\/tcp\/0\b|\/p2p\//.test(one),
  )
  if (vague !== undefined)
    throw usageError(
      `others cannot call ${vague}; give --announce a host and a port, such as example.org:4001`,
    )
  return change
}

/** What has not become true of a change, in sentences. It waits a while for the agents to be called. */
export async function unmetChoices(
  control: AgentConnection<NetworkMethods>,
  { listen = [], peers = [], relays = [] }: NetworkChange,
  signal: AbortSignal,
): Promise<string[]> {
  const { addresses } = await control.call('status', {}, { signal })
  const deaf = listen.filter((one) => !one.endsWith('/0') && !hasPortOf(addresses, one))
  let missing = [...new Set([...peers, ...relays])]
  for (const endMs = Date.now() + meetingMs; missing.length > 0; await sleep(lookMs)) {
    const connected = (await control.call('peers', {}, { signal })).peers
    missing = missing.filter((one) => !connected.some(({ agent }) => one.endsWith(agent)))
    if (Date.now() > endMs) break
  }
  return [
    ...deaf.map((one) => `The agent does not listen on ${one}; see why with: myelin doctor`),
    ...missing.map(
      (one) =>
        `There is no session with ${one} yet, and the agent keeps calling. Does it run, with your mesh key?`,
    ),
  ]
}

/** The addresses that can lead to this machine from another. */
export function outerAddresses(addresses: readonly string[]): string[] {
  return addresses.filter(
    (one) => /^\/(?:ip|dns)/.test(one) && !/^\/ip[46]\/(?:127\.|::1\/)/.test(one),
  )
}

async function requireFree(host: AssistantsCommandHost, address: string): Promise<void> {
  const [, ip, port] = tcpForm.exec(address) ?? []
  if (ip === undefined)
    throw usageError(`cannot listen on ${address}; give a port, or an IP address and a port`)
  const probe = createServer()
  try {
    await once(probe.listen(Number(port), ip), 'listening')
    await once(probe.close(), 'close')
  } catch (error) {
    const own = await host
      .callAgent<NetworkMethods, 'status'>(hostHome(host), 'status', {})
      .catch((refusal: unknown) => {
        if (hasReason(refusal, 'outdated')) throw refusal
      })
    const isInUse = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
    if (isInUse && hasPortOf(own?.addresses ?? [], address)) return
    throw usageError(
      `cannot listen on ${address} (${describeError(error)}); give --listen another address`,
    )
  }
}

function hasPortOf(addresses: readonly string[], wanted: string): boolean {
  return addresses.some((one) => one.includes(`/tcp/${tcpForm.exec(wanted)?.[2]}/`))
}
