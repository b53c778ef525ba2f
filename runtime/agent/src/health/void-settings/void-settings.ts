// Finds the settings that cannot have their effect. One that leaves less protection than it asks
// for stops a start and a reload. The others bring a warning. The health report shows both kinds,
// also for an agent that does not run.

import { heldCertificateName, readPolicyFile, rulesOf } from '@myelin/admission'
import type { Logger, Store } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { type FeatureHealth, NodeError } from '@myelin/feature'
import type { Rules } from '@myelin/guard'
import type { Configuration } from '../../configuration/config-settings.ts'
import { voidByWiderRoles } from './attested-roles.ts'
import { coreDependencies } from './dependent-settings.ts'
import { featureDependencies } from './feature-dependencies.ts'
import { listenerDependencies } from './listener-dependencies.ts'
import { voidByOptions, voidByPolicyFile } from './replaced-settings.ts'
import { voidByStoredKeys } from './stored-keys.ts'
import { voidByUnknownCallers } from './unknown-callers.ts'
import {
  changedSettings,
  type ProgramOptions,
  type SettingFacts,
  type VoidSetting,
} from './void-setting.ts'

const warning = { type: 'MyelinWarning', code: 'SETTING_WITHOUT_EFFECT' } as const
const dependencies = [...coreDependencies, ...listenerDependencies, ...featureDependencies]

type StartOptions = ProgramOptions &
  Pick<SettingFacts, 'isCommand'> & { readonly store?: Store | undefined }

/** Call it before the start has any effect. Throws `NODE_CONFIGURATION` with all such settings. */
export async function requireProtections(
  configuration: Configuration,
  options: StartOptions,
): Promise<void> {
  const missing = await missingProtections(configuration, options)
  if (missing.length === 0) return
  const sentences = missing.map(explain)
  const { home } = configuration
  if (home !== undefined) {
    const { forgetCommand, readRecord } = await import('../../requirements/settings-record.ts')
    const { required } = await readRecord(home)
    const kept = [...new Set(missing.flatMap(({ settings }) => settings))].filter((setting) =>
      required.has(setting),
    )
    if (kept.length > 0)
      sentences.push(`To withdraw what the home remembers, run: ${forgetCommand(home, kept)}`)
  }
  throw new NodeError('NODE_CONFIGURATION', sentences.join('. '), { kind: 'usage' })
}

/** The settings with which an agent would have less protection than they ask for. Never rejects. */
export async function missingProtections(
  configuration: Configuration,
  options: StartOptions,
): Promise<VoidSetting[]> {
  return (await findVoidSettings(await restingFacts(configuration, options))).filter(isUnprotected)
}

/** Says why a running agent must not adopt these rules of its policy file. Never rejects. */
export async function objectionsToRules(
  configuration: Configuration,
  { policy, rules }: Pick<ProgramOptions, 'policy'> & { readonly rules: Rules },
): Promise<string[]> {
  const facts = { configuration, options: { policy }, rules, ofStoredKeys: [], isServer: false }
  return (await voidByRules(facts)).filter(isUnprotected).map(explain)
}

/** Never rejects. */
export async function voidSettingLines(facts: SettingFacts): Promise<FeatureHealth[]> {
  return (await findVoidSettings(facts)).map((one) => lineOf(one, 'warning'))
}

/** The same for an agent that does not run. What would stop its start is a fault. */
export async function restingVoidSettingLines(
  configuration: Configuration,
): Promise<FeatureHealth[]> {
  const found = await findVoidSettings(await restingFacts(configuration, {}))
  return found.map((one) => lineOf(one, isUnprotected(one) ? 'fault' : 'warning'))
}

/**
 * Warns of those that are not in `warned`, and adds them there. A program without a logger gets the
 * warning on the standard error. Never rejects.
 */
export async function warnOfVoidSettings(
  facts: SettingFacts,
  { logger, warned }: { readonly logger: Logger | undefined; readonly warned: Set<string> },
): Promise<void> {
  for (const one of await findVoidSettings(facts)) {
    const { mend: fix, isLogged } = one
    const reason = sentenceOf(one)
    if (warned.has(reason)) continue
    warned.add(reason)
    if (logger === undefined) process.emitWarning(explain(one), warning)
    else if (!isLogged) logger.log('warn', 'setting-without-effect', { reason, mend: fix })
  }
}

async function restingFacts(
  configuration: Configuration,
  options: StartOptions,
): Promise<SettingFacts> {
  const base = rulesOf(configuration, options.policy)
  const { home, access } = configuration
  // A policy file with errors has a message of its own.
  const read =
    access.policyFile === undefined ? undefined : await readPolicyFile(access.policyFile, base)
  const store = options.store ?? (home === undefined ? undefined : fileStore(home))
  const ofStoredKeys = store === undefined ? [] : await voidByStoredKeys(configuration, store)
  const rules = read?.ok ? read.value : base
  const anchors = configuration.certificates.anchorsFile ?? options.certificates?.anchors
  const lacksAuthority =
    (anchors ?? (await store?.get(heldCertificateName).catch(() => undefined))) === undefined
  return {
    configuration,
    options,
    ofStoredKeys,
    rules,
    lacksAuthority,
    isServer: false,
    isCommand: options.isCommand,
  }
}

async function findVoidSettings(facts: SettingFacts): Promise<VoidSetting[]> {
  const { configuration } = facts
  const dependent = dependencies.flatMap((one) => {
    const settings = changedSettings(configuration, one.settings)
    return settings.length > 0 && one.isVoid(configuration, facts) ? { ...one, settings } : []
  })
  const found = [...facts.ofStoredKeys, ...dependent, ...voidByOptions(facts)]
  return [...found.filter(hasSettings), ...(await voidByRules(facts))]
}

async function voidByRules(facts: SettingFacts): Promise<VoidSetting[]> {
  const found = [...voidByPolicyFile(facts), ...voidByWiderRoles(facts)]
  return [...found, ...(await voidByUnknownCallers(facts))].filter(hasSettings)
}

function hasSettings({ settings }: VoidSetting): boolean {
  return settings.length > 0
}

function isUnprotected({ kind }: VoidSetting): boolean {
  return kind === 'unprotected'
}

function lineOf(one: VoidSetting, state: FeatureHealth['state']): FeatureHealth {
  return { about: 'settings', check: 'effect', state, says: sentenceOf(one), mend: one.mend }
}

function explain(one: VoidSetting): string {
  return `${sentenceOf(one)}; ${one.mend}`
}

function sentenceOf({ settings, reason }: VoidSetting): string {
  return `${settings.join(', ')} ${settings.length === 1 ? 'has' : 'have'} no effect ${reason}`
}
