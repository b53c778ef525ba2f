// The implementation of the control methods for vaults.

import { base64urlDecode, base64urlEncode, emptyBytes } from '@myelin/base'
import { timeoutSignal } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import type { Vault, VaultChange, VaultRight } from '@myelin/vault'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import type { NodeAgent } from '../agent/node-agent.ts'
import { NodeError } from '../errors.ts'
import { targetOf } from './control-targets.ts'
import { knownName } from './known-name.ts'
import type { ControlVault, ControlVaultChange, VaultMethods } from './vault-protocol.ts'

interface CallParts {
  readonly agent: NodeAgent
  readonly signal: AbortSignal
}

export const vaultCalls: {
  readonly [Method in keyof VaultMethods]: (
    params: VaultMethods[Method]['params'],
    parts: CallParts,
  ) => Promise<VaultMethods[Method]['result']>
} = {
  'vault-list': async (_params, { agent }) => ({
    vaults: (await agent.vault.list()).map(({ name, vault }) => describe(name, vault, agent)),
    offers: (await agent.vault.offers()).map((offer) => {
      return { ...offer, fromName: knownName(agent, offer.from) }
    }),
  }),
  'vault-create': async ({ vault: name }, { agent }) =>
    describe(name, await agent.vault.create(name), agent),
  'vault-join': async ({ vault: name, timeoutMs }, { agent, signal }) => {
    const limit = timeoutSignal(timeoutMs ?? agent.configuration.request.timeoutMs)
    const vault = await agent.vault.join(name, { signal: AbortSignal.any([signal, limit]) })
    return describe(name, vault, agent)
  },
  'vault-forget': async ({ vault }, { agent }) => {
    await agent.vault.forget(vault)
    return {}
  },
  'vault-get': async ({ vault: name, key }, { agent }) => {
    const vault = await agent.vault.get(name)
    const [value, updates] = [vault.get(key), vault.updates(key)]
    return {
      ...(value !== undefined && { value: encode(value) }),
      ...(updates.length > 0 && { updates: updates.map((update) => base64urlEncode(update)) }),
    }
  },
  'vault-keys': async ({ vault: name, prefix }, { agent }) => ({
    keys: (await agent.vault.get(name)).keys(prefix),
  }),
  'vault-set': async ({ vault: name, key, value }, { agent }) => {
    const vault = await agent.vault.get(name)
    if (value === undefined) await vault.delete(key)
    else await vault.set(key, decode(value))
    return {}
  },
  'vault-add': async ({ vault: name, key, amount }, { agent }) => {
    const vault = await agent.vault.get(name)
    await vault.add(key, Number(amount))
    return { value: encode(vault.get(key)) }
  },
  'vault-history': async ({ vault: name, key }, { agent }) => {
    const changes = (await agent.vault.get(name)).history(key)
    return { changes: changes.map((change) => describeChange(change, agent)) }
  },
  'vault-next': async ({ vault: name, after, timeoutMs }, { agent, signal }) => {
    const vault = await agent.vault.get(name)
    const limit = AbortSignal.any([signal, timeoutSignal(timeoutMs)])
    const next = await vault.changesAfter(after ?? vault.size, { signal: limit })
    return { ...next, changes: next.changes.map((change) => describeChange(change, agent)) }
  },
  'vault-permit': async (params, { agent }) => {
    const { vault: name, agent: written, rights, prefix, except, purpose, forMs } = params
    const vault = await agent.vault.get(name)
    const member = [...vault.members().keys()].find((id) => id === written)
    const id = member ?? targetOf(agent, written)
    const untilMs = forMs === undefined ? undefined : Date.now() + forMs
    const rule = { may: rights as VaultRight[], prefix, except, purpose, untilMs }
    await vault.permit(id, rights.length === 0 ? [] : [rule])
    return { agent: id }
  },
  'vault-clean': async ({ vault, olderThanMs }, { agent }) =>
    await (await agent.vault.get(vault)).clean(olderThanMs),
  'vault-consents': async ({ vault }, { agent }) => ({
    records: (await agent.vault.get(vault)).consents(),
  }),
  'vault-check': async ({ vault }, { agent, signal }) => {
    const check = await agent.vault.check(vault, { signal })
    const suspects = check.suspects.map((one) => ({ ...one, name: nameOf(one.agent, agent) }))
    return { ...check, suspects }
  },
  'vault-prove': async ({ vault: name, key }, { agent }) =>
    await (await agent.vault.get(name)).prove(key),
}

function describe(name: string, vault: Vault, agent: NodeAgent): ControlVault {
  const { id, founder } = vault
  const members = [...vault.members()].map(([member, rules]) => {
    return { agent: member, name: nameOf(member, agent), rules }
  })
  return { name, id, founder, members }
}

function describeChange(change: VaultChange, agent: NodeAgent): ControlVaultChange {
  const { key, kind, value, by, atMs } = change
  const described = { key, kind, by, byName: nameOf(by, agent), atMs }
  return value === undefined ? described : { ...described, value: encode(value) }
}

function nameOf(id: AgentId, agent: NodeAgent): string {
  return id === agent.id ? agent.name : knownName(agent, id)
}

function encode(value: unknown): string {
  return base64urlEncode(encodeMsgpack(value))
}

function decode(value: string): unknown {
  const decoded = decodeMsgpack(base64urlDecode(value) ?? emptyBytes)
  if (decoded.ok) return decoded.value
  throw new NodeError('NODE_CONTROL', 'the value is not MessagePack', { kind: 'usage' })
}
