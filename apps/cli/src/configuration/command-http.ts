// The proxy and the TLS rules for the HTTP requests that a command makes without an agent.

import { existsSync } from 'node:fs'
import { homeByDefault } from '@myelin/command'
import type { HttpRules } from '@myelin/transport/http'
import {
  type ConfigurationRequest,
  configuredHome,
  loadEffectiveConfiguration,
} from './configuration.ts'

export interface HttpRulesRequest extends Pick<ConfigurationRequest, 'environment' | 'home'> {
  readonly options?: ConfigurationRequest['options']
}

/**
 * Reads the settings of the options, the variables, this folder and the home. Without any, the proxy
 * variables apply. Throws `CLI_CONFIGURATION` if they have errors, because they may name a proxy.
 */
export async function commandHttpRules(given: HttpRulesRequest): Promise<HttpRules> {
  const { options = { config: [], set: [] }, environment } = given
  const { httpRules } = await import('@myelin/agent/dial-check')
  const request = { options, environment, flags: { home: given.home } }
  const home = given.home ?? (await configuredHome(request)) ?? defaultHome()
  return httpRules((await loadEffectiveConfiguration({ ...request, home })).value)
}

function defaultHome(): string | undefined {
  return existsSync(homeByDefault) ? homeByDefault : undefined
}
