// The implementation of the control methods for claims.

import { quorumOf } from '@myelin/consensus'
import { type FeatureCall, type MethodCalls, withOpen } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { Claims } from './agent-claims.ts'
import { claimFault } from './claim-input.ts'
import { handoverPath } from './handover-copy.ts'
import { type ClaimMethods, claimMethods } from './protocol.ts'
import { readJson } from './register-life.ts'

type Call = FeatureCall<Claims>
type OpenCall = Call & { readonly running: Claims }

const calls: MethodCalls<ClaimMethods, OpenCall> = {
  'claim-start': async ({ members, after: files, ...options }, call) => {
    const ids = members.map((name) => call.peers.member(name))
    const after = files && (await Promise.all(files.map((file) => readJson(file))))
    await call.running.start(ids, { ...options, after })
    return { members: (await call.running.status()).members }
  },
  'claim-end': async ({ successors }, { running, host, peers }) => {
    const { id, name } = host.fabric
    if (host.home.path === undefined)
      throw claimFault('an agent without a home has no file to write')
    const ids = successors.map((one) => (one === id || one === name ? id : peers.member(one)))
    const handover = await running.handOver(ids)
    const file = handoverPath(host.home.path, handover)
    return { file, needed: quorumOf(handover.members.length) }
  },
  'claim-member': (_params, { running }) => ({ isMember: running.isMember }),
  'claim-status': async (_params, { running }) => await running.status(),
  'claim-list': async (_params, call) => {
    const { members, liars, open } = await call.running.status()
    const holdings = await call.running.list()
    return {
      members: members.map((id) => ({ agent: id, name: nameOf(call, id) })),
      liars,
      open,
      holdings: holdings.map((holding) => ({
        ...holding,
        ownerName: nameOf(call, holding.owner),
      })),
    }
  },
  'claim-take': async ({ name, forMs }, call) => {
    const owner = await call.running.take(name, { timeoutMs: forMs, signal: call.signal })
    return { owner, ownerName: nameOf(call, owner), isOwn: owner === call.host.fabric.id }
  },
  'claim-release': async ({ name, forMs }, call) => {
    await call.running.release(name, { timeoutMs: forMs, signal: call.signal })
    return { name }
  },
  'claim-budget': async ({ name, total, forMs }, call) =>
    await call.running.fund(name, total, { timeoutMs: forMs, signal: call.signal }),
  'claim-spend': async ({ name, amount, note, forMs }, call) =>
    await call.running.spend(name, amount, { note, timeoutMs: forMs, signal: call.signal }),
  'claim-prove': async ({ name, kind }, call) => {
    const isBudget = (await call.running.list()).some(
      (holding) => holding.kind === 'budget' && holding.name === name,
    )
    return await call.running.prove(kind ?? (isBudget ? 'budget' : 'name'), name)
  },
}

export const claimControl = controlOf<typeof claimMethods, Call>(
  claimMethods,
  withOpen<ClaimMethods, Claims, Call>(calls),
)

function nameOf(call: OpenCall, id: AgentId | undefined): string {
  if (id === undefined) return ''
  return id === call.host.fabric.id ? call.host.fabric.name : call.peers.nameOf(id)
}
