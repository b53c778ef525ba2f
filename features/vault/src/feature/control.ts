// The implementation of the control methods for vaults.

import { timeoutSignal } from '@myelin/base/system'
import {
  type FeatureCall,
  type MethodCalls,
  NodeError,
  parameterFault,
  peerFault,
  quoted,
  withOpen,
} from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { VaultRight } from '../rights/rules.ts'
import type { ListedVault, VaultOffer, Vaults } from './agent-vaults.ts'
import { encodeControlValue } from './control-value.ts'
import { doorCalls, nameOf } from './door-calls.ts'
import type { ControlVault, ControlVaultOffer, VaultMethods } from './protocol.ts'
import { vaultMethods } from './protocol.ts'
import { storeChanges, tryChanges } from './vault-import.ts'

type Call = FeatureCall<Vaults>

const calls: MethodCalls<VaultMethods, Call & { readonly running: Vaults }> = {
  ...doorCalls,
  'vault-open': async ({ vault: name }, call) =>
    await describeOpen(name, await call.running.open(name), call),
  'vault-status': async ({ vault: name, withCursor }, call) => {
    const vault = await call.running.get(name)
    const { id, founder, isReadable, size } = vault
    const members = [...vault.members()].map(([agent, rules]) => ({ agent, rules }))
    const cursor = withCursor ? vault.feed.pages.now() : undefined
    return { id, founder, isReadable, size, members, cursor, ...awaiting(vault) }
  },
  'vault-list': async (_params, call) => ({
    vaults: (await call.running.list()).map((listed) => describe(listed, call)),
    offers: (await call.running.offers()).map((offer) => describeOffer(offer, call)),
    unavailable: await call.running.unavailable(),
  }),
  'vault-create': async ({ vault: name }, call) =>
    describe({ name, vault: await call.running.create(name), holdsName: true }, call),
  'vault-join': async ({ vault: name, from, timeoutMs }, call) => {
    const limit = timeoutSignal(timeoutMs ?? call.timeoutMs)
    const limited = AbortSignal.any([call.signal, limit])
    const isFixed = timeoutMs !== undefined || call.isTimeoutSet === true
    const options = { from: founderOf(call, from), signal: isFixed ? limited : call.signal }
    const vault = await call.running.joinOffered(name, options, limited).catch((error: unknown) => {
      if (error !== limit.reason) throw error
      const message = `no agent has offered the vault ${quoted(name)} in time; its founder has to share it`
      throw new NodeError('NODE_VAULT', message, { kind: 'recoverable', cause: error })
    })
    return await describeOpen(name, vault, call)
  },
  'vault-decline': async ({ vault, from }, call) =>
    describeOffer(await call.running.decline(vault, { from: founderOf(call, from) }), call),
  'vault-forget': async ({ vault }, call) => {
    await call.running.forget(vault)
    return {}
  },
  'vault-resume': async ({ vault }, call) => ({ wasHeld: await call.running.release(vault) }),
  'vault-export': async ({ vault: name, key }, call) => {
    const vault = await call.running.get(name)
    if (vault.isReadable && vault.lacks.of(key) === 'content') return awaiting(vault)
    const [value, { updates, order }] = [vault.get(key), vault.listedUpdates(key)]
    return {
      ...awaiting(vault),
      ...(value !== undefined && { value: encodeControlValue(value) }),
      ...(updates.length > 0 && { updates }),
      ...(order.some((position, at) => position !== at) && { order }),
    }
  },
  'vault-keys': async ({ vault: name, prefix, ...page }, call) => ({
    keys: (await call.running.get(name)).keys(prefix, page),
  }),
  'vault-import': async ({ vault: name, changes, isTrial }, call) => {
    await (isTrial ? tryChanges : storeChanges)(await call.running.get(name), changes)
    return {}
  },
  'vault-permit': async (params, call) => {
    const { vault: name, agent: written, rights, prefix, except, purpose, forMs, rules } = params
    const isRevocation = (rules ?? rights).length === 0
    const vault = await call.running.get(name)
    if (isRevocation && written === vault.founder && !vault.hasCoOwners)
      throw new NodeError('NODE_VAULT', 'the founder of a vault cannot be revoked', {
        kind: 'usage',
      })
    if (rights.includes('write') && !rights.includes('read') && !rights.includes('own')) {
      const message =
        '"write" needs "read" too, because changes are sealed with the key that only readers get'
      throw new NodeError('NODE_VAULT', message, { kind: 'usage' })
    }
    const id = await memberOf(vault, written, { call, mayBeFormer: isRevocation })
    const hadRights = vault.members().has(id) || (vault.hasCoOwners && vault.owners().includes(id))
    const untilMs = forMs === undefined ? undefined : Date.now() + forMs
    const rule = { may: rights as VaultRight[], prefix, except, purpose, untilMs }
    await vault.permit(id, rules ?? (isRevocation ? [] : [rule]))
    return { agent: id, hadRights }
  },
  'vault-owners': async ({ vault }, call) => ({ owners: (await call.running.get(vault)).owners() }),
  'vault-hand-over': async ({ vault: name, agent: written }, call) => {
    const vault = await call.running.get(name)
    const agent = await memberOf(vault, written, { call, mayBeFormer: true })
    await vault.handOver(agent)
    return { agent }
  },
  'vault-recover': async ({ vault: name, agent: written }, call) => {
    const vault = await call.running.get(name)
    const agent = await memberOf(vault, written, { call, mayBeFormer: true })
    return { agent, changes: await vault.recover(agent) }
  },
  'vault-version': async ({ vault }, call) => ({
    version: (await call.running.get(vault)).version(),
  }),
  'vault-has': async ({ vault, version }, call) => ({
    has: (await call.running.get(vault)).has(version),
  }),
  'vault-sync': async ({ vault: name, version, copies, isForAll, ...time }, call) => {
    const { timeoutMs, isLimited = timeoutMs !== undefined } = time
    if (isForAll && copies !== undefined)
      throw parameterFault('pass "copies" or "isForAll", not both')
    const vault = await call.running.get(name)
    const sync = (signal: AbortSignal) =>
      vault.sync({ version, copies: isForAll ? 'all' : copies, signal })
    const limit = { timeoutMs, what: `the sync of the vault ${quoted(name)}` }
    return await (isLimited ? call.within(limit, sync) : sync(call.signal))
  },
  'vault-clean': async ({ vault, olderThanMs }, call) =>
    await (await call.running.get(vault)).clean(olderThanMs),
  'vault-consents': async ({ vault }, call) => ({
    records: (await call.running.get(vault)).consents(),
  }),
  'vault-damage': async ({ vault }, call) => ({
    batches: (await call.running.get(vault)).replica.entries.damagedBatches,
  }),
  'vault-check': async ({ vault }, call) => {
    const check = await call.running.check(vault, { signal: call.signal })
    const suspects = check.suspects.map((one) => ({ ...one, name: nameOf(one.agent, call) }))
    return { ...check, suspects, ...awaiting(await call.running.get(vault)) }
  },
  'vault-prove': async ({ vault: name, key }, call) =>
    await (await call.running.get(name)).prove(key),
}

export const vaultControl = controlOf<typeof vaultMethods, Call>(
  vaultMethods,
  withOpen<VaultMethods, Vaults, Call>(calls),
)

/** A member need not be trusted, and one whose rights have ended can still be named by its id. */
async function memberOf(
  vault: ListedVault['vault'],
  written: string,
  { call, mayBeFormer }: { readonly call: Call; readonly mayBeFormer: boolean },
): Promise<AgentId> {
  const members = mayBeFormer
    ? [vault.founder, ...vault.consents().map((one) => one.recipient)]
    : [...vault.members().keys()]
  const known = [...members, ...(vault.hasCoOwners ? vault.owners() : [])]
  return known.find((id) => id === written) ?? (await call.peers.find(written, { mayBeAway: true }))
}

function founderOf(call: Call, written: string | undefined): AgentId | undefined {
  if (written === undefined) return undefined
  const founder = call.peers.any(written)
  if (founder !== undefined) return founder
  throw peerFault(`no trusted agent is called ${quoted(written)}; use the agent id`)
}

function describeOffer(offer: VaultOffer, call: Call): ControlVaultOffer {
  return { ...offer, fromName: call.peers.nameOf(offer.from) }
}

async function describeOpen(
  name: string,
  vault: ListedVault['vault'],
  call: Call & { readonly running: Vaults },
): Promise<ControlVault> {
  const listed = (await call.running.list()).find((one) => one.vault === vault)
  return describe(listed ?? { name, vault, holdsName: false }, call)
}

function describe({ name, vault, holdsName }: ListedVault, call: Call): ControlVault {
  const { id, founder } = vault
  const members = [...vault.members()].map(([member, rules]) => {
    return { agent: member, name: nameOf(member, call), rules }
  })
  return { name, id, founder, holdsName, members, ...awaiting(vault) }
}

function awaiting({
  lack,
}: ListedVault['vault']): Pick<ControlVault, 'isAwaitingContent' | 'lack'> {
  return { ...(lack && { lack }), ...(lack === 'content' && { isAwaitingContent: true }) }
}
