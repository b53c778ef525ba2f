// The configuration of an agent in the user's mesh.

import { builtInFeatures } from '@myelin/agent/features'
import { userFolder } from '@myelin/home'
import type { Configuration } from '@myelin/node'
import { inMesh } from '@myelin/node'
import {
  type ConfigurationRequest,
  type EffectiveConfiguration,
  isGiven,
  loadEffectiveConfiguration,
} from '../configuration/configuration.ts'
import type { MeshStart } from './mesh-start.ts'

export interface MeshPlace {
  readonly home: string
  /** True for an additional agent, which must not take the addresses of this folder's file. */
  readonly isBeside: boolean
  /** Counts where this call gives nothing else. */
  readonly earlier?: MeshStart
}

export interface MeshConfiguration extends EffectiveConfiguration {
  /** What the sources say, without the mesh. */
  readonly stated: EffectiveConfiguration
}

export async function loadMeshConfiguration(
  request: ConfigurationRequest,
  { home, isBeside, earlier = {} }: MeshPlace,
): Promise<MeshConfiguration> {
  const given = await loadEffectiveConfiguration({ ...request, home })
  // The background agent of the machine also has what `myelin connect` has stored.
  const asked = builtInFeatures.map((one) => one.storedSettings?.(home, { userFolder }))
  const stored = (await Promise.all(asked)).flatMap((settings) => Object.entries(settings ?? {}))
  const further = [
    ...stored.filter(([path]) => given.origins.get(path)?.kind === 'default'),
    ...Object.entries(earlier).filter(([path]) => !isGiven(given, path)),
  ]
  const flags = { ...request.flags, ...Object.fromEntries(further) }
  const all =
    further.length === 0 ? given : await loadEffectiveConfiguration({ ...request, home, flags })
  return { ...all, value: withMesh(all, inMesh, isBeside), stated: given }
}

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
