// How the agent of this machine takes part in the network. It is stored in the agent's home, so it
// holds whichever program starts the agent. An agent without this file listens on the network.

import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { describeError, utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import type { AgentHost, AssistantsCommandHost } from './command-host.ts'
import { hostHome } from './host-home.ts'

/** `machine`: the agent listens on loopback, has sessions only there, and uses no multicast. */
export type HostReach = 'machine' | 'network'

/** The addresses are multiaddrs. They rest while the reach is `machine`. */
export interface HostNetwork {
  readonly reach: HostReach
  /** Empty for all interfaces, on a port that the agent chooses once. */
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  /** They are called, but not trusted for being listed here. */
  readonly peers: readonly string[]
  readonly relays: readonly string[]
  /** Whether the agent keeps encrypted mail for the machines that it trusts. */
  readonly isRelay: boolean
}

type Host = Pick<AssistantsCommandHost, 'userFolder' | 'stopAgent'>

const fileName = 'network.json'
const loopback = '/ip4/127.0.0.1/tcp/0'
const unset: HostNetwork = {
  reach: 'network',
  listen: [],
  announce: [],
  peers: [],
  relays: [],
  isRelay: false,
}

/** Undefined if the user has not chosen yet. Throws `CLI_HOME` if the file is damaged. */
export async function hostReach(
  host: Pick<AgentHost, 'userFolder'>,
): Promise<HostReach | undefined> {
  return (await readHostNetwork(hostHome(host)))?.reach
}

/** Stores the choice of the user, as `changeHostNetwork` does. */
export function setHostReach(host: Host, reach: HostReach): Promise<boolean> {
  return changeHostNetwork(host, { reach })
}

/**
 * Stores a change, and stops the agent if it runs with other settings. Whatever needs it next starts
 * it again. Resolves with false if the agent's settings stay the same.
 */
export async function changeHostNetwork(
  host: Host,
  change: Partial<HostNetwork>,
): Promise<boolean> {
  const home = hostHome(host)
  const before = await readHostNetwork(home)
  const after = { ...unset, ...before, ...change }
  if (isDeepStrictEqual(before, after)) return false
  await writeFileAtomic(join(home, fileName), utf8Encode(`${JSON.stringify(after, null, 2)}\n`))
  if (isDeepStrictEqual(before ?? unset, after)) return false
  await host.stopAgent(home)
  return true
}

/** Throws `CLI_HOME` if the file is damaged, because a guess could open the machine to the network. */
export async function readHostNetwork(home: string): Promise<HostNetwork | undefined> {
  const path = join(home, fileName)
  try {
    const network = { ...unset, reach: undefined, ...JSON.parse(await readFile(path, 'utf8')) }
    if (isHostNetwork(network)) return network
    throw new Error('it does not have the expected fields')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    const mend = 'correct it, or delete it and run: myelin connect'
    throw new CliError('CLI_HOME', `cannot use ${path} (${describeError(cause)}); ${mend}`, {
      cause,
    })
  }
}

/** The settings of the agent in a home, by their paths. Only the agent of the machine has any. */
export async function hostSettings(
  home: string,
  host: Pick<AgentHost, 'userFolder'>,
): Promise<Record<string, string | readonly string[]>> {
  if (resolve(home) !== resolve(hostHome(host))) return {}
  const { reach, listen, announce, peers, relays, isRelay } = (await readHostNetwork(home)) ?? unset
  if (reach === 'machine')
    return {
      keepsPorts: 'true',
      listen: [loopback],
      'discovery.use': ['static', 'gossip'],
      'nat.punchHoles': 'false',
      'access.allow': ['127.0.0.0/8', '::1/128'],
    }
  const called = [...new Set([...peers, ...relays])]
  // The address of a VPN may be missing at the start, and the assistants here still need their agent.
  const isAlwaysThere = listen.some((one) => /^\/ip4\/(?:0\.0\.0\.0|127\.[\d.]+)\//.test(one))
  return {
    keepsPorts: 'true',
    ...(listen.length > 0 && { listen: isAlwaysThere ? listen : [...listen, loopback] }),
    ...(announce.length > 0 && { announce }),
    ...(called.length > 0 && {
      'discovery.use': ['static', 'mdns', 'gossip', 'bootstrap'],
      'discovery.bootstrap': called,
    }),
    ...(relays.length > 0 && { 'relay.use': relays }),
    ...(isRelay && { 'relay.isOn': 'true' }),
  }
}

function isHostNetwork(value: Record<keyof HostNetwork, unknown>): value is HostNetwork {
  const { reach, listen, announce, peers, relays, isRelay } = value
  const isTexts = (list: unknown) =>
    Array.isArray(list) && list.every((one) => typeof one === 'string')
  return (
    (reach === 'machine' || reach === 'network') &&
    [listen, announce, peers, relays].every(isTexts) &&
    typeof isRelay === 'boolean'
  )
}
