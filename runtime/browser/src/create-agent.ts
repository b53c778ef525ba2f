// `createAgent` of a page, which chooses between an agent that tabs share and one that this page has alone.

import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { websocketClient } from '@myelin/transport/browser'
import { type AgentOptions, assembleAgent, type Platform } from './assembly.ts'
import type { BrowserAgent } from './browser-agent.ts'
import { openHome } from './home/home.ts'
import type { AnyFeature, MembersOf } from './page-feature.ts'
import { openSharedAgent } from './tabs/shared-agent.ts'
import { watchWakes } from './wake-watch.ts'

/** Options of `createAgent`. */
export interface CreateAgentOptions<Features extends readonly AnyFeature[] = readonly AnyFeature[]>
  extends AgentOptions {
  /** Jobs, groups and vaults (docs/guides/web-pages.md). With groups or vaults, only one tab can have the home. */
  readonly features?: Features
}

const createAgentRules: OptionRules<CreateAgentOptions> = {
  name: is.text,
  home: is.text,
  trust: is.list,
  policy: is.object,
  logger: is.object,
  features: is.list,
}

/**
 * Creates an agent in this page, or reaches the one that another tab with the same home has. It connects to the
 * agents that it has joined earlier. Throws `BROWSER_HOME` if another tab has the home and cannot share it.
 */
export async function createAgent<const Features extends readonly AnyFeature[] = []>(
  options: CreateAgentOptions<Features> = {},
): Promise<BrowserAgent & MembersOf<Features>> {
  checkOptions('createAgent', options, createAgentRules)
  const platform: Platform = {
    openHome,
    transport: websocketClient(),
    watchWakes,
    listenAdvice: 'browsers; start that agent with --listen /ip4/127.0.0.1/tcp/4682/ws',
  }
  const { home } = options
  const features: readonly AnyFeature[] = options.features ?? []
  if (home === undefined || !features.every((feature) => 'inEachTab' in feature))
    return await assembleAgent(options, platform)
  const agent = await openSharedAgent({ ...options, home, features }, platform)
  return agent as BrowserAgent & MembersOf<Features>
}
