// Loads the configuration of an agent with its features, and remembers where its values came from.

import { isPlainObject } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import type { ConfigurationFault, Origin } from '@myelin/config'
import {
  type ConfigurationFile,
  mergeSettings,
  noteDefaults,
  type SettingSources,
} from '@myelin/config'
import type { AnyFeature } from '@myelin/feature'
import { isOnlyBehindSite } from '@myelin/transport/hidden-address'
import { featureList } from '../features/feature-list.ts'
import type { Configuration, PartialConfiguration } from './config-settings.ts'
import { declaredSettings } from './declared-settings.ts'
import { fipsDefaults } from './fips-rules.ts'

export interface ConfigurationSources extends SettingSources {
  readonly code?: PartialConfiguration
  /** Features of your own, whose settings the sources may have too. */
  readonly features?: readonly AnyFeature[] | undefined
}

export type LoadedConfiguration =
  | {
      readonly ok: true
      readonly value: Configuration
      /** The source of each setting's value, by path, in the order of the reference. */
      readonly origins: ReadonlyMap<string, Origin>
    }
  | { readonly ok: false; readonly faults: readonly ConfigurationFault[] }

/** A configuration with its sources. */
export interface Provenance {
  readonly value: Configuration
  readonly origins: ReadonlyMap<string, Origin>
  readonly files: readonly ConfigurationFile[]
}

/** By the groups of each configuration, which stay the same objects when it is spread into options. */
const provenances = new WeakMap<object, Provenance>()

/** The loaded configuration from which these settings have their groups. */
export function provenanceOf(settings: object): Provenance | undefined {
  const groups = Object.values(settings)
  return provenances.get(groups.find((group) => provenances.has(group)))
}

const groupsWithNotedDefaults = [
  'audit',
  'delivery',
  'pool',
  'request',
  'shutdown',
  'session',
] as const

const configurationSourcesRules: OptionRules<ConfigurationSources> = {
  files: is.list,
  environment: is.object,
  flags: is.object,
  code: is.object,
  features: is.list,
}

/** Merges and checks all sources. Throws only for an invalid feature. The configuration is frozen. */
export function loadConfiguration(sources: ConfigurationSources = {}): LoadedConfiguration {
  checkOptions('loadConfiguration', sources, configurationSourcesRules)
  const { value, origins, faults } = mergeConfiguration(sources)
  return faults.length > 0 ? { ok: false, faults } : { ok: true, value, origins }
}

/** Also returns the values if there are faults. A value that was refused is left out, so no agent may run with them. */
export function mergeConfiguration(sources: ConfigurationSources): {
  readonly value: Configuration
  readonly origins: ReadonlyMap<string, Origin>
  readonly faults: readonly ConfigurationFault[]
} {
  const declared = declaredSettings(featureList(sources.features))
  const { value, origins, faults, explicit } = mergeSettings(declared, sources, dependentDefaults)
  for (const name of groupsWithNotedDefaults) {
    const unset = Object.keys(value[name]).filter((key) => !explicit.has(`${name}.${key}`))
    noteDefaults(value[name], unset)
  }
  const provenance = { value, origins, files: sources.files ?? [] }
  for (const group of Object.values(value))
    if (isPlainObject(group)) provenances.set(group, provenance)
  return { value, origins, faults }
}

function dependentDefaults(values: ReadonlyMap<string, unknown>): Record<string, unknown> {
  const isHidden = isOnlyBehindSite(values.get('listen') as readonly string[])
  return {
    ...(values.get('crypto.isFips') === true && fipsDefaults),
    ...(isHidden && { 'htx.isRequired': true }),
  }
}
