// `agent.vault` over the methods of the door. The agent keeps the copies, and synchronises them.

import type { ProgramDoor } from '@myelin/feature'
import type { AsyncReads } from '@myelin/feature/attached'
import { refuseMembers } from '@myelin/feature/attached'
import { controlTimeoutMsMax } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import { checkOptions } from '../../errors.ts'
import { checkRules, declineRules, joinRules } from '../../options.ts'
import type { ProvenEntry } from '../../receipts/proof.ts'
import { requireAgentId } from '../../rights/rules.ts'
import type { VaultCheck } from '../agent-vaults.ts'
import { decodeExact } from '../exact-values.ts'
import type { VaultMethods } from '../protocol.ts'
import type { AttachedVault } from './attached-vault.ts'
import type { DoorVaults } from './door-vault.ts'
import { vaultClient } from './vault-client.ts'

const forOwner = {
  forget: 'myelin vault forget',
  release: 'myelin vault resume',
  resume: 'myelin up',
  close: 'myelin down',
}

export function attachedVaults(door: ProgramDoor<VaultMethods>): DoorVaults<AsyncReads> {
  const client = vaultClient(door)
  // All callers get the same handle of a vault, which orders their writes and transactions.
  const handles = new Map<string, AttachedVault>()
  const handleOf = async ({ id, founder }: { readonly id: string; readonly founder: AgentId }) => {
    const { AttachedVault } = await import('./attached-vault.ts')
    const handle = handles.get(id) ?? new AttachedVault(vaultClient(door), id, founder)
    handles.set(id, handle)
    return handle
  }
  const vaults: DoorVaults<AsyncReads> = {
    open: async (vault) => handleOf(await client.call('vault-open', { vault })),
    get: async (vault) => handleOf(await client.call('vault-status', { vault })),
    create: async (vault) => handleOf(await client.call('vault-create', { vault })),
    join: async (vault, options = {}) => {
      checkOptions('vault.join', options, joinRules)
      const params = { vault, from: founderIn(options), timeoutMs: controlTimeoutMsMax }
      return handleOf(await client.call('vault-join', params, options.signal))
    },
    decline: async (vault, options = {}) => {
      checkOptions('vault.decline', options, declineRules)
      const params = { vault, from: founderIn(options) }
      const { id, name, from } = await client.call('vault-decline', params)
      return { id, name, from }
    },
    list: async () =>
      await Promise.all(
        (await client.call('vault-list', {})).vaults.map(async (one) => ({
          name: one.name,
          vault: await handleOf(one),
          holdsName: one.holdsName,
        })),
      ),
    offers: async () =>
      (await client.call('vault-list', {})).offers.map(({ id, name, from }) => ({
        id,
        name,
        from,
      })),
    unavailable: async () =>
      (await client.call('vault-list', {})).unavailable.map((one) => ({ ...one, name: one.name })),
    ask: async (agent, { vault, key, purpose }) => {
      const params = { agent, vault, key, purpose, isExact: true }
      const answer = await client.call('vault-ask', params)
      return answer.value === undefined ? undefined : decodeExact<ProvenEntry>(answer)
    },
    check: async (vault, options = {}) => {
      checkOptions('vault.check', options, checkRules)
      const result = await client.call('vault-check', { vault }, options.signal)
      const { isAwaitingContent: _, suspects, ...check } = result
      return { ...check, suspects: suspects.map(({ name: _, ...one }) => one) } as VaultCheck
    },
  }
  return refuseMembers('vault', vaults, { forOwner })
}

function founderIn({ from }: { readonly from?: AgentId | undefined }): AgentId | undefined {
  if (from !== undefined) requireAgentId(from)
  return from
}
