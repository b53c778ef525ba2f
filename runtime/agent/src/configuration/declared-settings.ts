// All settings of an agent: its own, and those that its features declare.

import type { DeclaredSettings } from '@myelin/config'
import { checkValue, ownRelations, ownSettings } from '@myelin/config'
import { type AnyFeature, type Group, group, leavesOf, type Setting } from '@myelin/feature'
import { featureFault } from '../features/declaration-check.ts'
import { builtInFeatures, isBuiltIn } from '../features/feature-list.ts'
import type { Configuration } from './config-settings.ts'
import { fipsRelations } from './fips-rules.ts'

/** Options of `createAgent` that are no settings, so that no group can have their names. */
export const codeOptions = [
  'clock',
  'control',
  'datagramTransport',
  'cipher',
  'discoveries',
  'features',
  'isolation',
  'logger',
  'mailStore',
  'passphrase',
  'policy',
  'policyEngine',
  'prepare',
  'random',
  'store',
  'transports',
  'trust',
] as const

const known = new WeakMap<readonly AnyFeature[], DeclaredSettings<Configuration>>()

/** Throws `NODE_FEATURE` if a feature declares a group whose name is taken. */
export function declaredSettings(features = builtInFeatures): DeclaredSettings<Configuration> {
  const declared = known.get(features) ?? declare(features)
  known.set(features, declared)
  return declared
}

function declare(features: readonly AnyFeature[]): DeclaredSettings<Configuration> {
  const members: Record<string, Setting | Group> = { ...ownSettings }
  const isOption = (name: string) => codeOptions.some((option) => option === name)
  for (const feature of features)
    for (const [name, declared] of Object.entries<Setting | Group>(feature.settings ?? {})) {
      if (name in members || isOption(name))
        throw featureFault(
          `the feature "${feature.name}" declares the setting "${name}", which an agent has already`,
        )
      if (!isBuiltIn(feature)) requireValid(feature, name, declared)
      members[name] = declared
    }
  const root = group('The configuration of one agent.', members)
  return {
    root,
    leaves: new Map(leavesOf(root).map(({ path, setting }) => [path, setting])),
    relations: [
      ...ownRelations,
      ...fipsRelations,
      ...features.flatMap(({ relations = [] }) => relations),
    ],
    variables: features.flatMap(({ variables = [] }) => variables),
  }
}

function requireValid(feature: AnyFeature, path: string, declared: Setting | Group): void {
  const fault = (problem: string) =>
    featureFault(`the setting "${path}" of the feature "${feature.name}" ${problem}`)
  if (declared?.kind === 'group') {
    for (const [name, member] of Object.entries(declared.members))
      requireValid(feature, `${path}.${name}`, member)
    return
  }
  const verdict = declared?.kind && checkValue(declared, declared.default)
  if (!verdict) throw fault('has to be declared with group, integer, flag, text, texts or choice')
  if (!verdict.ok) throw fault(`has a default that is not ${verdict.expected}`)
}
