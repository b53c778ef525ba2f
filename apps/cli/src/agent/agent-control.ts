// Calls an agent through its daemon if one is running, and otherwise opens its home for this one call.

import { builtInFeatures } from '@myelin/agent/features'
import { MyelinError, silentLogger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { Configuration, NodeAgent } from '@myelin/node'
import { connectControl } from '@myelin/node'
import { requireEarlierFiles } from '../configuration/configuration.ts'
import { type AgentSettings, upCommand, withOwnMesh } from './agent-home.ts'
import { type AgentControl, commandCalls } from './command-calls.ts'

/** Connects to the daemon of the home. Throws `NODE_DAEMON_ABSENT` if none is running. */
export async function openDaemonControl(settings: AgentSettings): Promise<AgentControl> {
  const up = upCommand(settings)
  const control = await connectControl(settings.home).catch((cause: unknown) => {
    if (!(cause instanceof MyelinError) || cause.code !== 'NODE_DAEMON_ABSENT') throw cause
    const message = `the agent in ${settings.home} is not running; start it with: ${up}`
    throw new NodeError('NODE_DAEMON_ABSENT', message, { cause: cause.cause, kind: 'usage' })
  })
  return commandCalls(control, { isDaemon: true, up, close: async () => {} })
}

/** Connects to the daemon of the home, or opens the home itself and looks for no peer. */
export async function openAgentControl(settings: AgentSettings): Promise<AgentControl> {
  return (await runningControl(settings)) ?? (await openHome(withoutDiscovery(settings)))
}

/** The same for a command that may call peers. An agent of a mesh finds and admits its members. */
export async function openCallerControl(
  settings: AgentSettings,
  inMesh?: (agent: NodeAgent) => Promise<unknown>,
): Promise<AgentControl> {
  const { isOn, view } = settings.configuration.mesh
  // A bounded view remembers few members, and finds the others only through its hubs.
  const needsHubs = isOn && view === 'bounded'
  if (settings.meshStart === undefined && !needsHubs) return await openAgentControl(settings)
  return (await runningControl(settings)) ?? (await openHome(await withOwnMesh(settings), inMesh))
}

/** The same for a command that decides on peers. An agent of a mesh knows its members, and calls none. */
export async function openTrustControl(settings: AgentSettings): Promise<AgentControl> {
  const running = await runningControl(settings)
  if (running !== undefined) return running
  const { configuration } = settings
  const mesh = {
    ...(await withOwnMesh(settings)).configuration.mesh,
    isOn: configuration.mesh.isOn,
  }
  return await openHome(
    withoutDiscovery({ ...settings, configuration: { ...configuration, mesh } }),
  )
}

/** Undefined if no daemon is running. */
export async function runningControl(settings: AgentSettings): Promise<AgentControl | undefined> {
  try {
    return await openDaemonControl(settings)
  } catch (error) {
    if (error instanceof MyelinError && error.code === 'NODE_DAEMON_ABSENT') return undefined
    throw error
  }
}

export function withoutDiscovery(settings: AgentSettings): AgentSettings {
  const discovery = { ...settings.configuration.discovery, use: ['static'] as const }
  return { ...settings, configuration: { ...settings.configuration, discovery } }
}

/** Opens the home itself for one call. `begin` runs before the call. */
export async function openHome(
  settings: AgentSettings,
  begin: (agent: NodeAgent) => Promise<unknown> = async () => {},
): Promise<AgentControl> {
  const { configuration, home, passphrase, claim } = settings
  requireEarlierFiles(settings.missingFiles)
  const { createAgentForOneCall } = await import('@myelin/node')
  // Several commands may run at the same time, and none of them needs a warning about the others.
  const logger = silentLogger
  const agent = await createAgentForOneCall({
    ...withoutServices(configuration),
    home,
    passphrase,
    logger,
  })
  const close = async () => {
    await agent.close()
    await claim?.[Symbol.asyncDispose]()
  }
  try {
    await begin(agent)
  } catch (error) {
    await close()
    throw error
  }
  return await ownControl(agent, close, upCommand(settings))
}

/** For an agent that ends with its command, and so accepts no connections. */
export function withoutServices(configuration: Configuration): Configuration {
  const nnp = { ...configuration.nnp, listen: [] }
  const changes = builtInFeatures.map((feature) => feature.forOneCall?.(configuration))
  return { ...configuration, ...Object.assign({}, ...changes), listen: [], nnp }
}

/** Calls an agent of this process. */
export async function ownControl(
  agent: NodeAgent,
  close: () => Promise<void> = async () => {},
  up = 'myelin up',
): Promise<AgentControl> {
  const { localControl } = await import('@myelin/node')
  const { systemClock: clock } = await import('@myelin/base/system')
  return commandCalls(localControl({ agent, clock }), { isDaemon: false, up, close })
}
