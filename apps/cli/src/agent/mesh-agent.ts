// The option `--mesh`: runs an agent in the user's mesh without a configuration.

import type { OptionSpecs } from '@myelin/command'
import { homeByDefault } from '@myelin/command'
import type { Configuration } from '@myelin/node'
import { userFolder } from '@myelin/node/control/place'
import { builtInFeatures } from '@myelin/node/features'
import {
  type ConfigurationRequest,
  type EffectiveConfiguration,
  isGiven,
  loadEffectiveConfiguration,
} from '../configuration/configuration.ts'
import {
  type AgentRequest,
  type AgentSettings,
  loadAgentSettings,
  passphraseOf,
} from './agent-home.ts'

export const meshOptions = {
  mesh: {
    kind: 'flag',
    describes: 'Find and trust your other agents, on this machine and in the local network.',
  },
  'mesh-key': {
    kind: 'text',
    value: 'FILE',
    describes: 'File with the key of another mesh than your own (setting mesh.keyFile).',
  },
} as const satisfies OptionSpecs

interface MeshRequest extends AgentRequest {
  readonly options: AgentRequest['options'] & {
    readonly mesh: boolean
    readonly 'mesh-key': string | undefined
  }
}

interface MeshSettings extends AgentSettings {
  /** With `--mesh`: reads the configuration of the same agent again. */
  readonly readAgain?: () => Promise<Configuration>
}

/** Like `loadAgentSettings`. With `--mesh` there is always a home, which this process occupies until it ends. */
export async function loadMeshSettings(request: MeshRequest): Promise<MeshSettings> {
  const { options, environment } = request
  if (!options.mesh && options['mesh-key'] === undefined)
    return await loadAgentSettings({ ...request, finds: 'running' })
  const flags = { ...request.flags, 'mesh.keyFile': options['mesh-key'] }
  const { inMesh, keepUserName, takeUserHome } = await import('@myelin/node')
  const loaded = await loadEffectiveConfiguration({
    options,
    environment,
    flags,
    home: options.home,
  })
  const settingsOf = async (
    home: string,
    isBeside: boolean,
    name?: string,
  ): Promise<MeshSettings> => {
    const own = await withHostSettings({ ...request, flags, home })
    return {
      configuration: { ...withMesh(own, inMesh, isBeside), name: name ?? own.value.name },
      files: own.files,
      home,
      passphrase: passphraseOf(environment),
      isLogWished: isGiven(own, 'log.level'),
      readAgain: async () => (await settingsOf(home, isBeside, name)).configuration,
    }
  }
  const { home: configured = homeByDefault, name } = loaded.value
  // A home that was named for this call is created if it does not exist.
  const home = options.home ?? (isGiven(loaded, 'home') ? configured : undefined)
  const givenName = isGiven(loaded, 'name') ? name : undefined
  if (home !== undefined) return await settingsOf(home, false, await keepUserName(home, givenName))
  if (await isAsleep(configured))
    return {
      ...(await loadAgentSettings({ ...request, flags })),
      ...(await settingsOf(configured, false)),
    }
  await using taken = new AsyncDisposableStack()
  const { path, number, isAdopted } = taken.use(await takeUserHome(givenName))
  if (isAdopted === true)
    process.stderr.write(`the agent in ${path} had no recorded name; it is ${name} from now on\n`)
  return { ...(await settingsOf(path, true, givenName ?? `agent-${number}`)), claim: taken.move() }
}

/** The background agent of the machine also has what `myelin connect` has stored, unless a setting is given otherwise. */
async function withHostSettings(
  request: ConfigurationRequest & Pick<MeshRequest, 'options'>,
): Promise<EffectiveConfiguration> {
  const loaded = await loadEffectiveConfiguration(request)
  const home = request.options.home ?? loaded.value.home
  if (home === undefined) return loaded
  const asked = builtInFeatures.map((one) => one.storedSettings?.(home, { userFolder }))
  const stored = (await Promise.all(asked)).flatMap((settings) => Object.entries(settings ?? {}))
  if (stored.length === 0) return loaded
  const open = stored.filter(([path]) => loaded.origins.get(path)?.kind === 'default')
  const flags = { ...request.flags, ...Object.fromEntries(open) }
  return await loadEffectiveConfiguration({ ...request, flags })
}

/** Keeps the configuration, except that an additional agent listens on other addresses. */
function withMesh(
  { value, origins }: EffectiveConfiguration,
  inMesh: typeof import('@myelin/node').inMesh,
  isBeside: boolean,
): Configuration {
  const { discovery, mesh, listen, log } = value
  const isOpen = (path: string) => origins.get(path)?.kind === 'default'
  const mayListen = listen.length > 0 && !(isBeside && origins.get('listen')?.kind === 'file')
  return {
    ...value,
    mesh: { ...mesh, ...inMesh.mesh },
    discovery: isOpen('discovery.use') ? { ...discovery, ...inMesh.discovery } : discovery,
    listen: mayListen ? listen : inMesh.listen,
    log: isOpen('log.format') ? { ...log, format: 'pretty' } : log,
  }
}

/** True if there is an agent in this home that is not running. */
async function isAsleep(home: string): Promise<boolean> {
  const { connectControl, isAgentHome } = await import('@myelin/node')
  if (!isAgentHome(home)) return false
  try {
    await using _control = await connectControl(home)
    return false
  } catch {
    return true
  }
}
