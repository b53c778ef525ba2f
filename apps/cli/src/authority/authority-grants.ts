// Where `ca` commands get grants from: a contract, or the running agent that is a member of a cluster.

import { resolve } from 'node:path'
import type { ClusterGrantsReader, GrantSource } from '@myelin/authority'
import { usageError } from '@myelin/command'
import type { AgentRequest } from '../agent/agent-home.ts'

export const readClusterGrants: ClusterGrantsReader = async ({ name, home }, agent, signal) => {
  if (home === undefined) throw usageError('a program has chosen these grants; name them anew')
  const { connectControl } = await import('@myelin/daemon/control')
  await using control = await connectControl(home)
  return await control.call('cluster-grants', { name, agent }, { signal })
}

/** The URL of a contract may hold an API key, so errors do not quote it. */
export async function grantSourceOf(
  options: Readonly<Record<'grants' | 'chain-id' | 'home', string | undefined>>,
  environment: AgentRequest['environment'],
): Promise<GrantSource | undefined> {
  const { grants = 'none', 'chain-id': chain } = options
  const [, name] = /^cluster:(.+)$/.exec(grants) ?? []
  if (chain !== undefined && !grants.startsWith('evm:'))
    throw usageError('--chain-id goes with --grants evm:URL/ADDRESS')
  if (options.home !== undefined && name === undefined)
    throw usageError('--home goes with --grants cluster:NAME; name the authority with --ca')
  if (grants === 'none') return undefined
  if (name !== undefined) {
    const { loadAgentSettings } = await import('../agent/agent-home.ts')
    const choice = { home: options.home, config: [], set: [] }
    const { home } = await loadAgentSettings({ options: choice, environment })
    return { name, home: resolve(home) }
  }
  const [, url, address] = /^evm:(https?:\/\/\S+)\/(0x[0-9a-fA-F]{40})$/.exec(grants) ?? []
  if (url === undefined || address === undefined || !URL.canParse(url))
    throw usageError('--grants takes evm:URL/ADDRESS, cluster:NAME or none')
  if (!/^[1-9]\d{0,14}$/.test(chain ?? '')) throw usageError('name the chain, such as --chain-id 1')
  return { url, address, chainId: Number(chain) }
}
