// Checks one declaration of a feature. A program in JavaScript has no compiler to do that, and a key
// that is misspelt would mean that a store is neither locked nor saved as it should be.

import { type AnyFeature, type FeatureStore, NodeError } from '@myelin/feature'

const namePattern = /^[a-z][a-z0-9-]{0,63}$/
const partsThatOpen = ['messageTypes', 'stores', 'isConfigured'] as const
const partsWithoutOpen = [
  'attach',
  'commands',
  'control',
  'needs',
  'reservedTypes',
  'restore',
  'serve',
  'settings',
] as const

const featureKeys: Readonly<Record<keyof AnyFeature, true>> = {
  name: true,
  partKind: true,
  endWarning: true,
  needs: true,
  settings: true,
  variables: true,
  relations: true,
  forOneCall: true,
  storedSettings: true,
  daemonOptions: true,
  messageTypes: true,
  reservedTypes: true,
  stores: true,
  restore: true,
  isConfigured: true,
  attach: true,
  open: true,
  serve: true,
  control: true,
  doorCalls: true,
  doorNames: true,
  doorOperations: true,
  commands: true,
  examine: true,
  protocol: true,
  commandGroups: true,
  completions: true,
  dashboard: true,
  dashboardView: true,
  migrate: true,
}
const storeKeys: Readonly<Record<keyof FeatureStore, true>> = {
  path: true,
  opensFeature: true,
  holdsHomes: true,
  outlivesEnd: true,
  writers: true,
  save: true,
  findDamage: true,
  restore: true,
}

export function featureFault(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_FEATURE', message, { kind: 'usage', cause })
}

/** Throws `NODE_FEATURE`. */
export function requireComplete(feature: AnyFeature): void {
  if (!namePattern.test(feature?.name ?? ''))
    throw featureFault('a feature needs a name of lowercase letters, digits and dashes')
  requireOpen(feature)
  const problem = shapeProblem(feature)
  if (problem !== undefined) throw featureFault(`the feature "${feature.name}" ${problem}`)
}

function requireOpen(feature: AnyFeature): void {
  if (typeof feature.open === 'function') return
  const has = (part: keyof AnyFeature) => feature[part] !== undefined
  const opening = partsThatOpen.find(has)
  if (opening === undefined && !has('open') && partsWithoutOpen.some(has)) return
  const reason = opening === undefined ? '' : `, because it has "${opening}"`
  throw featureFault(`the feature "${feature.name}" needs a function "open"${reason}`)
}

function shapeProblem(feature: AnyFeature): string | undefined {
  const unknown = Object.keys(feature).find((key) => !Object.hasOwn(featureKeys, key))
  if (unknown !== undefined)
    return `has the unknown key "${unknown}"; use ${Object.keys(featureKeys).join(', ')}, and return duties such as "health" from "open"`
  const { needs = [], stores = [] } = feature
  if (!Array.isArray(needs) || needs.some((one) => typeof one?.name !== 'string'))
    return 'has to list features in "needs", not their names'
  if (!Array.isArray(stores) || stores.some((one) => typeof one?.path !== 'string'))
    return 'has to list objects with a "path" in "stores"'
  const key = stores
    .flatMap((one) => Object.keys(one))
    .find((one) => !Object.hasOwn(storeKeys, one))
  return (
    key && `has a store with the unknown key "${key}"; use ${Object.keys(storeKeys).join(', ')}`
  )
}
