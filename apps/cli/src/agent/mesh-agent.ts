// The option `--mesh`: runs an agent in the user's mesh without a configuration.

import type { OptionSpecs } from '@myelin/command'
import { homeByDefault } from '@myelin/command'
import {
  connectControl,
  isAgentHome,
  keepUserName,
  takeUserHome,
  takeUserHomeForUp,
} from '@myelin/node'
import { isGiven, loadEffectiveConfiguration } from '../configuration/configuration.ts'
import {
  type AgentRequest,
  type AgentSettings,
  loadAgentSettings,
  passphraseOf,
  withOwnMesh,
} from './agent-home.ts'
import { findMachineAgent, meshStart } from './machine-agent.ts'
import { loadMeshConfiguration } from './mesh-configuration.ts'
import { lastingOptions, meshStartOf, noteMeshStart } from './mesh-start.ts'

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
  /** True for `myelin up`, which decides how the agent runs from now on. */
  readonly isUp?: boolean
}

/** Like `loadAgentSettings`. With `--mesh` there is always a home, which this process occupies until it ends. */
export async function loadMeshSettings(request: MeshRequest): Promise<AgentSettings> {
  const { options, environment } = request
  if (!options.mesh && options['mesh-key'] === undefined) return await withoutOption(request)
  const flags = { ...request.flags, 'mesh.keyFile': options['mesh-key'] }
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
  ): Promise<AgentSettings> => {
    const earlier = lastingOptions(home)
    const own = await loadMeshConfiguration({ ...request, flags }, { home, isBeside, earlier })
    return {
      configuration: { ...own.value, name: name ?? own.value.name },
      files: own.files,
      home,
      passphrase: passphraseOf(environment),
      isLogWished: isGiven(own, 'log.level'),
      readAgain: async () => (await settingsOf(home, isBeside, name)).configuration,
      noteStart: async () =>
        await noteMeshStart(home, { ...earlier, ...(await meshStartOf(own.stated)) }),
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
  const take = request.isUp === true ? takeUserHomeForUp : takeUserHome
  const { path, number, isAdopted } = taken.use(await take(givenName))
  if (isAdopted === true)
    process.stderr.write(`the agent in ${path} had no recorded name; it is ${name} from now on\n`)
  if (request.isUp === true) await noteStoppedAgent(path)
  return { ...(await settingsOf(path, true, givenName ?? `agent-${number}`)), claim: taken.move() }
}

/** `myelin up` runs the agent of a named home, or of its folder, without a mesh unless it has `--mesh`. */
async function withoutOption(request: MeshRequest): Promise<AgentSettings> {
  const settings = await loadAgentSettings(request)
  const { home, isFound, isOfMachine } = settings
  if (request.isUp !== true || isFound === true) return await withOwnMesh(settings)
  if (isOfMachine === true || settings.meshStart === undefined) return settings
  return { ...settings, noteStart: () => noteMeshStart(home, undefined) }
}

/** After a reboot, it is easy to start a new agent by mistake, which has none of the old one's state. */
async function noteStoppedAgent(chosen: string): Promise<void> {
  const meant = isAgentHome(chosen) ? undefined : await findMachineAgent({})
  if (meant === undefined || meant.isHost || !(await isAsleep(meant.path))) return
  const start = meshStart(meant.path, meant.name)
  process.stderr.write(`this is a new agent; to start the one that you have, run: ${start}\n`)
}

/** True if there is an agent in this home that is not running. */
async function isAsleep(home: string): Promise<boolean> {
  if (!isAgentHome(home)) return false
  try {
    await using _control = await connectControl(home)
    return false
  } catch {
    return true
  }
}
