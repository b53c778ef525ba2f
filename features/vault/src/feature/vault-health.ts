// What an operator should know about the vaults of an agent.

import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { lackTexts } from '../replica/lacks.ts'
import { ownerLine } from './owner-line.ts'
import type { VaultCopy } from './vault-copy.ts'
import type { VaultFailure } from './vault-names.ts'

/** Members need a moment to connect, and their owners longer to join. */
const startMs = 10_000
const joinMs = 60_000
const staleMs = 86_400_000

/** Honest members cause these too. */
const harmless = /^(?:log_forked|batch_(?:early|unpermitted|valueless))$/

export function failureLine({ id, name, reason, advice, isInUse }: VaultFailure): HealthLine {
  const says = `the vault ${name || id} is unavailable: ${reason}`
  if (isInUse)
    return { check: 'writer', state: 'warning', says, mend: 'stop the other process on this home' }
  const mend = `${advice ?? 'stop the agent, and restore a backup'}; or forget this copy with "myelin vault forget ${id}", and let the founder share the vault again`
  return { check: 'damaged', state: 'fault', says, mend }
}

export async function copyLines(copy: VaultCopy, nowMs: number): Promise<readonly HealthLine[]> {
  const { id, name, exchange, store } = copy
  const failure = await store.settled().then(
    () => undefined,
    (error: unknown) => error,
  )
  if (failure !== undefined) {
    const mend = 'see to that cause; the vault then goes on by itself'
    return [{ check: 'damaged', state: 'fault', says: describeError(failure), mend }]
  }
  const damaged = Math.max(copy.damaged, store.damaged ?? 0)
  const lines = [...syncLines(copy, nowMs), ...restoreLines(copy), ...memberLines(copy)]
  const check = `myelin vault check ${id}`
  if (damaged > 0) {
    const says = `the vault ${name} has ${damaged} damaged batches`
    const mend = `connect to an agent that has a copy, and run: ${check}`
    lines.push({
      check: 'damaged',
      state: 'fault',
      says,
      mend,
      figures: { damaged_batches: damaged },
    })
  }
  const { lack } = copy.vault
  if (lack === 'key' || lack === 'values') {
    const says = `the vault ${name} ${lackTexts[lack]}, which cannot be read`
    const mend = `let its founder or another reader run, and then run: ${check}`
    lines.push({ check: 'unreadable', state: 'warning', says, mend })
  }
  const claims = lack === 'batches' ? copy.vault.lacks.claims() : []
  const late = claims.find(({ sinceMs }) => nowMs - sinceMs >= joinMs)
  if (late !== undefined) {
    const says = `the vault ${name} lacks changes that ${late.agent} says it has`
    lines.push({ check: 'behind', state: 'warning', says, mend: reachHint(late.agent) })
  }
  const members = exchange.members()
  for (const { agent, faults } of exchange.suspects()) {
    if (!members.includes(agent) || Object.keys(faults).every((one) => harmless.test(one))) continue
    const says = `${agent} has sent forged or malformed changes of the vault ${name}`
    const mend = `see them with "${check}"; the founder can revoke the agent`
    lines.push({ check: 'suspects', state: 'warning', says, mend })
  }
  return lines
}

function syncLines(copy: VaultCopy, nowMs: number): HealthLine[] {
  const { name, vault, progress, exchange, sharedMs } = copy
  const [member] = exchange.members()
  if (member === undefined)
    return [{ check: 'sync', state: 'ok', says: `the vault ${name} has no other copy` }]
  const sinceMs = Math.max(0, nowMs - (progress.comparedMs ?? sharedMs))
  const line = { check: 'sync', figures: { since_compared_seconds: Math.floor(sinceMs / 1000) } }
  const after = (ms: number, state: HealthLine['state']) => (nowMs - sharedMs < ms ? 'ok' : state)
  const mend = reachHint(member)
  const trouble = (state: HealthLine['state'], fact: string, how = mend): HealthLine[] => [
    { ...line, state, says: `the vault ${name} ${fact}`, ...(state !== 'ok' && { mend: how }) },
  ]
  if (vault.isAwaitingContent) return trouble(after(startMs, 'fault'), lackTexts.content)
  if (progress.comparedMs === undefined) {
    const how = `each member has to run "myelin vault join ${copy.id}"; ${mend}`
    return trouble(after(joinMs, 'warning'), 'has not been compared with another copy yet', how)
  }
  const ago =
    sinceMs < staleMs
      ? `${Math.floor(sinceMs / 60_000)} min`
      : `${Math.floor(sinceMs / 3_600_000)} h`
  return trouble(
    sinceMs < staleMs || exchange.isInStepByMail ? 'ok' : after(startMs, 'warning'),
    `was last compared ${ago} ago`,
  )
}

function memberLines({ id, name, vault }: VaultCopy): HealthLine[] {
  if (vault.isAwaitingContent) return []
  const lines = ownerLine({ id, name, owners: vault.owners() })
  for (const [agent, count] of vault.dropped())
    lines.push({
      check: 'dropped',
      state: 'warning',
      says: `${count} changes of ${agent} in the vault ${name} do not count, because its right had ended`,
      mend: `see them with "myelin vault conflicts ${id}"; an owner can keep them with "myelin vault recover ${id} ${agent}", and cleaning erases them`,
      figures: { dropped_changes: count },
    })
  for (const agent of vault.replica.gaps.disputed())
    lines.push({
      check: 'disputed',
      state: 'warning',
      says: `copies of the vault ${name} differ, because some have a checkpoint that the former owner ${agent} has signed`,
      mend: `if that agent was honest, an owner accepts what it has erased with "myelin vault recover ${id} ${agent}"`,
    })
  return lines
}

function reachHint(member: string): string {
  return `copies meet by mail, or at once in a session; open one with: myelin request ${member} ping`
}

function restoreLines({ id, name, progress, exchange }: VaultCopy): HealthLine[] {
  if (!progress.isHeld || exchange.members().every((one) => !progress.withholdsFrom(one))) return []
  const says = `the vault ${name} was restored and gives its members nothing, because some may have been revoked since`
  const byOwner = `check its members with "myelin vault list", and run: myelin vault resume ${id}`
  const awaited = progress.awaited()
  const mend = awaited.length === 0 ? byOwner : `connect to ${awaited.join(', ')}; or ${byOwner}`
  return [{ check: 'restored', state: 'warning', says, mend }]
}
