// Dark domains once they are used, and what the agent asks of them.

import { describeError, shellWord } from '@myelin/base'
import type { AllDuties, Forgetting, HostOf, RemainingPart, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { onionRoutes } from '@myelin/onion/feature'
import type { AgentDark, DarkCore } from './agent-dark.ts'
import { domainHealth, unopenedHealth } from './dark-health.ts'
import { DarkNetwork } from './dark-network.ts'
import { callersIn, heldIn, revoked } from './domain-file.ts'

export async function openDark(
  host: HostOf<Record<never, never>, { readonly core: DarkCore }>,
  dark: AgentDark,
): Promise<{ readonly calling: DarkNetwork } & AllDuties> {
  const { clock, random, logger } = host
  const onion = await host.use(onionRoutes).open()
  const parts = { ...onion.options, onion, clock, random, logger, agent: () => onion.agent }
  let isEnded = false
  return {
    calling: new DarkNetwork(parts),
    health: async () => [
      ...dark.ownHealth(),
      ...(await Promise.all(dark.domains.map(domainHealth))).flat(),
      ...[...dark.unopened].map(([name, reason]) => unopenedHealth(name, reason)),
    ],
    forgetPeer: (peer, forgetting) => forgetCaller(dark, peer, forgetting),
    end: async () => {
      for (const name of await dark.names()) await dark.remove(name)
      isEnded = true
    },
    // After an end, the agent can create domains again.
    close: () => (isEnded ? undefined : dark[Symbol.asyncDispose]()),
  }
}

/**
 * Revokes the keys that were made for the peer's id or name. The agent of a domain does not shut the peer out: that
 * would tell it who carries the domain.
 */
async function forgetCaller(
  dark: AgentDark,
  peer: AgentId,
  { mayEnd, name: peerName }: Forgetting,
): Promise<RemainingParts> {
  const kind = 'dark domain'
  const ended: RemainingPart[] = []
  const remaining: RemainingPart[] = []
  const unchecked: { kind: string; reason: string }[] = []
  for (const name of await dark.names()) {
    let own: readonly string[] = []
    try {
      await dark.changeCallers(name, (file) => {
        own = [...callersIn(file), ...heldIn(file)].filter((one) => [peer, peerName].includes(one))
        return mayEnd ? own.reduce(revoked, file) : file
      })
    } catch (error) {
      unchecked.push({ kind, reason: describeError(error) })
      continue
    }
    for (const caller of own) {
      const command = `myelin dark revoke ${shellWord(name)} ${shellWord(caller)}`
      if (mayEnd) ended.push({ kind, name })
      else remaining.push({ kind, name, command })
    }
  }
  return { ended, remaining, unchecked }
}
