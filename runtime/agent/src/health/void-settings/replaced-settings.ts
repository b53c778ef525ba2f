// Settings that the policy file replaces, or an option that a program passes.

import { isDeepStrictEqual } from 'node:util'
import { rulesOf } from '@myelin/admission'
import { settingAt } from '@myelin/config'
import type { Rules } from '@myelin/guard'
import { changedSettings, type SettingFacts, type VoidSetting } from './void-setting.ts'

/** Where each setting stands in the rules of the guard, and whether a lower or a higher value is stricter. */
const rulePaths: Readonly<Record<string, readonly [path: string, stricter: 'lower' | 'higher']>> = {
  'rates.messagesPerSecond': ['rates.messagesPerSecond', 'lower'],
  'rates.burst': ['rates.messagesBurst', 'lower'],
  'rates.bytesPerSecond': ['rates.bytesPerSecond', 'lower'],
  'rates.bytesPerDay': ['rates.bytesPerDay', 'lower'],
  'rates.networkMessagesPerSecond': ['networkRates.messagesPerSecond', 'lower'],
  'response.limitMs': ['response.durationsMs.limit', 'higher'],
  'response.quarantineMs': ['response.durationsMs.quarantine', 'higher'],
  'response.blockMs': ['response.durationsMs.block', 'higher'],
  'response.limitedMessagesPerSecond': ['response.limitedMessagesPerSecond', 'lower'],
  'response.blockedPercentMax': ['response.blockedPercentMax', 'higher'],
  'response.unblockedMin': ['response.unblockedMin', 'lower'],
}

/** The options of `createAgent` that take precedence over a setting. Those that say whom to admit protect. */
const replacingOptions: Readonly<Record<string, readonly [string, VoidSetting['kind']]>> = {
  'access.cedarFile': ['policyEngine', 'unprotected'],
  'certificates.anchorsFile': ['certificates.anchors', 'unprotected'],
  'certificates.chainFile': ['certificates.chain', 'harmless'],
  'certificates.keyFile': ['certificates.key', 'harmless'],
  'mesh.keyFile': ['mesh.key', 'unprotected'],
  'tls.caFile': ['tls.ca', 'unprotected'],
  'tls.certificateFile': ['tls.cert', 'harmless'],
  'tls.keyFile': ['tls.key', 'harmless'],
}

export function voidByOptions({ configuration, options }: SettingFacts): VoidSetting[] {
  return Object.entries(replacingOptions).flatMap(([setting, [option, kind]]) => {
    if (settingAt(options, option) === undefined) return []
    const settings = changedSettings(configuration, [setting])
    const reason = `because the program passes the option ${option}`
    return { kind, settings, reason, mend: 'remove one of the two' }
  })
}

export function voidByPolicyFile({ configuration, options, rules }: SettingFacts): VoidSetting[] {
  const { policyFile } = configuration.access
  if (policyFile === undefined) return []
  const base = rulesOf(configuration, options.policy)
  const changed = changedSettings(configuration, Object.keys(rulePaths))
  const { weaker = [], stricter = [] } = Object.groupBy(
    Object.entries(rulePaths).filter(([setting]) => changed.includes(setting)),
    ([, [path, stricter]]) => {
      const [asked, given] = [base, rules].map((one) => Number(settingAt(one, path) ?? Infinity))
      if (asked === given) return 'same'
      return Number(given) < Number(asked) === (stricter === 'lower') ? 'stricter' : 'weaker'
    },
  )
  // A role that the file lacks allows nothing.
  const roles = Object.entries(options.policy ?? {})
  const isDropped = roles.some(([name]) => !Object.hasOwn(rules.policy, name))
  const isRedefined = roles.some(
    ([name, role]) =>
      Object.hasOwn(rules.policy, name) && !isDeepStrictEqual(rules.policy[name], role),
  )
  const why = {
    reason: `because ${policyFile} replaces it`,
    mend: 'move it into that file, or remove the section there',
  }
  const option = ['the option policy']
  return [
    { ...why, kind: 'unprotected', settings: replacedNetworks(base, rules) },
    { ...why, kind: 'unprotected', settings: weaker.map(([setting]) => setting) },
    { ...why, kind: 'harmless', settings: stricter.map(([setting]) => setting) },
    { ...why, kind: 'unprotected', settings: isRedefined ? option : [] },
    { ...why, kind: 'harmless', settings: isDropped && !isRedefined ? option : [] },
  ]
}

/** A list of the policy file replaces its setting, and so can admit networks that the setting excludes. */
function replacedNetworks(base: Rules, { networks }: Rules): string[] {
  const { allow, deny } = base.networks
  const isWider = networks.allow.length === 0 || networks.allow.some((one) => !allow.includes(one))
  return [
    ...(allow.length > 0 && isWider ? ['access.allow'] : []),
    ...(deny.some((one) => !networks.deny.includes(one)) ? ['access.deny'] : []),
  ]
}
