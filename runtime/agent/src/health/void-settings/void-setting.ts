// A setting that is valid but cannot have its effect, and the facts from which that is found out.

import { isDeepStrictEqual } from 'node:util'
import { settingAt } from '@myelin/config'
import type { AnyFeature } from '@myelin/feature'
import type { Policy, Rules } from '@myelin/guard'
import type { Configuration } from '../../configuration/config-settings.ts'
import { declaredSettings } from '../../configuration/declared-settings.ts'

export interface VoidSetting {
  /**
   * `unprotected`: the agent would have less protection than the settings ask for, so it does not
   * start. `harmless`: a leftover, or the agent refuses more than it was asked to.
   */
  readonly kind: 'unprotected' | 'harmless'
  readonly settings: readonly string[]
  /** Completes "… has no effect". */
  readonly reason: string
  /** What to type. */
  readonly mend: string
  /** The part that the settings belong to writes a warning of its own to the log. */
  readonly isLogged?: boolean
}

/** The options of `createAgent` that matter here. */
export interface ProgramOptions {
  readonly features?: readonly AnyFeature[] | undefined
  readonly policy?: Policy | undefined
  readonly certificates?: Partial<Record<'chain' | 'anchors', string | undefined>> | undefined
  readonly mesh?: { readonly key?: string | undefined } | undefined
}

/** The same facts exist for an agent that runs and for one that does not, unless they say otherwise. */
export interface SettingFacts {
  readonly configuration: Configuration
  /** What a program has passed beside the settings. */
  readonly options: ProgramOptions
  /** What the key files of the home leave without effect. */
  readonly ofStoredKeys: readonly VoidSetting[]
  readonly rules: Rules
  /** It has no anchors, and has not enrolled. Only of an agent that does not run yet. */
  readonly lacksAuthority?: boolean
  /**
   * Whether an empty `listen` counts. It only ever brings a warning, because an agent without
   * callers needs no protection from them.
   */
  readonly isServer: boolean
  /** The agent of one call or task, which does not stand in for the home's agent in its mesh. */
  readonly isCommand?: boolean | undefined
  /** The address of a web server through which an unknown caller has come since the start. */
  readonly seenProxy?: string | undefined
}

/** Settings that are void if they are set while something else is missing. */
export interface Dependency extends VoidSetting {
  isVoid(configuration: Configuration, facts: SettingFacts): boolean
}

export function settingsOf(group: string, ...names: readonly string[]): string[] {
  return names.map((name) => `${group}.${name}`)
}

/** Returns those of the settings that do not have their default. */
export function changedSettings(configuration: Configuration, paths: readonly string[]): string[] {
  const { leaves } = declaredSettings()
  return paths.filter(
    (path) => !isDeepStrictEqual(settingAt(configuration, path), leaves.get(path)?.default),
  )
}
