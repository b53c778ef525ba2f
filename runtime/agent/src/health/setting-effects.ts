// Reports the settings of a running agent that cannot have their effect.

import type { Logger } from '@myelin/base'
import type { FeatureHealth } from '@myelin/feature'
import type { Guard } from '@myelin/guard'
import type { Home } from '@myelin/home'
import type { Configuration } from '../configuration/config-settings.ts'
import { voidByStoredKeys } from './void-settings/stored-keys.ts'
import type { SettingFacts, VoidSetting } from './void-settings/void-setting.ts'
import { voidSettingLines, warnOfVoidSettings } from './void-settings/void-settings.ts'

export interface SettingEffectsParts extends Pick<SettingFacts, 'configuration' | 'options'> {
  readonly home: Pick<Home, 'store'>
  readonly guard: Pick<Guard, 'rules'>
  /** Undefined if the program has none. */
  readonly logger: Logger | undefined
}

export class SettingEffects {
  readonly #parts: SettingEffectsParts
  readonly #ofStoredKeys: readonly VoidSetting[]
  readonly #warned = new Set<string>()
  #configuration: Configuration
  #seenProxy: string | undefined
  #isServer = false

  private constructor(parts: SettingEffectsParts, ofStoredKeys: readonly VoidSetting[]) {
    this.#parts = parts
    this.#ofStoredKeys = ofStoredKeys
    this.#configuration = parts.configuration
  }

  /** The key files are read once, because the agent keeps the keys with which it has started. */
  static async open(parts: SettingEffectsParts): Promise<SettingEffects> {
    return new SettingEffects(parts, await voidByStoredKeys(parts.configuration, parts.home.store))
  }

  lines(): Promise<FeatureHealth[]> {
    return voidSettingLines(this.#facts())
  }

  /** Warns of each such setting once. A daemon is a server even if it has no address. */
  async warn({ isServer = false } = {}): Promise<void> {
    this.#isServer ||= isServer
    await warnOfVoidSettings(this.#facts(), { logger: this.#parts.logger, warned: this.#warned })
  }

  /** Takes over the settings that a reload applies at once. */
  async reloaded({
    peers,
    rates,
    response,
    access: { allow, deny },
  }: Configuration): Promise<void> {
    const access = { ...this.#configuration.access, allow, deny }
    this.#configuration = { ...this.#configuration, peers, rates, response, access }
    await this.warn()
  }

  /** Only the first web server is kept, because any caller can pose as one. */
  noteUnknownCaller(proxy: string): void {
    if (this.#seenProxy !== undefined) return
    this.#seenProxy = proxy
    void this.warn()
  }

  #facts(): SettingFacts {
    const { options, guard } = this.#parts
    return {
      configuration: this.#configuration,
      options,
      ofStoredKeys: this.#ofStoredKeys,
      rules: guard.rules,
      isServer: this.#isServer,
      seenProxy: this.#seenProxy,
    }
  }
}
