// What an operator should know of the mixes. It names no recipient.

import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { anonymityHealth, candidatesMin } from '@myelin/onion/routes'
import { type MixState, mixesOnPath } from './mix-paths.ts'

/** No path passes its own ends, so a layer needs a third mix for mail between two of its own. */
export const layerMixesMin = 3

export interface MixFacts {
  readonly isSettled: boolean
  /** Whether the settings or the traffic of this agent depend on mixes. */
  readonly isUsed: boolean
  /** Whether its own settings ask for them. */
  readonly isWanted: boolean
  readonly mixes: readonly MixState[]
  /** Undefined without authorities. */
  readonly layers: readonly (readonly AgentId[])[] | undefined
  /** Why there is no path at all. */
  readonly obstacle: string | undefined
  /** The same for each recipient whose mail waits. */
  readonly waiting: readonly string[]
}

const moreMixes = `list at least ${layerMixesMin * mixesOnPath} mixes in mix.listed at the authorities, and keep them running`

export function mixHealth(facts: MixFacts): readonly HealthLine[] {
  const { isSettled, isUsed, mixes, layers, waiting } = facts
  if (!isUsed && waiting.length === 0) return []
  const avoided = mixes.filter(({ isAvoided }) => isAvoided).length
  const figures = { mixes: mixes.length, avoided_mixes: avoided, waiting_peers: waiting.length }
  const lines: HealthLine[] = [{ check: 'paths', figures, ...judgePaths(facts) }]
  const sizes = layers?.map(({ length }) => length) ?? []
  if (sizes.some((size) => size > 0) && sizes.some((size) => size < layerMixesMin)) {
    const says = `the layers have ${sizes.join(', ')} mixes; those of a layer with fewer than ${layerMixesMin} cannot exchange mail with all others`
    lines.push({ check: 'layers', state: 'warning', says, mend: moreMixes })
  }
  if (isSettled && avoided > 0) {
    const says = `mixes that mail avoids because they drop packets: ${avoided}`
    lines.push({ check: 'loops', state: 'warning', says, mend: 'myelin mix status --probe' })
  }
  // The first mix can rule out itself and the second. The last one knows as much.
  const candidates = Math.max(1, mixes.length - 2)
  if ((isSettled || candidates >= candidatesMin) && facts.isWanted)
    lines.push(anonymityHealth('for a mix, the other end of a mail', candidates))
  return lines
}

function judgePaths({ isSettled, mixes, layers, obstacle, waiting }: MixFacts): HealthLine {
  const mend = layers === undefined ? 'start more members of the mesh with mix.isOn' : moreMixes
  if (isSettled && obstacle !== undefined) {
    const state = waiting.length > 0 ? 'fault' : 'warning'
    return { state, says: `no mail can take the mixes: ${obstacle}`, mend }
  }
  if (isSettled && waiting.length > 0) {
    const says = `mail to ${waiting.length} of the peers waits for the mixes: ${waiting[0]}`
    const isShort = /^(?:layer|mixes need)/.test(waiting[0] ?? '')
    return { state: 'fault', says, mend: isShort ? mend : 'myelin outbox' }
  }
  return { state: 'ok', says: `other mixes that are there: ${mixes.length}` }
}
