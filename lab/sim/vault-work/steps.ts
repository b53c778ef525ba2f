// What a history of `vault-work` is made of. Each seed leaves out some kinds of steps, so that the others meet
// more often.

import type { SeededRandom } from '@myelin/testkit'
import { hour } from '../vault/copies.ts'

/** The founder is 0, and the agents up to the carrier write from the start. Those after it are newcomers. */
export const carrier = 4
export const agentsCount = 7
export const prefix = 'p/'
export const valueKeys: readonly string[] = ['a', 'b', `${prefix}c`]
export const counterKey = 'count'
export const documentKey = `${prefix}text`
export const lockedKey = `${prefix}plan`
export const allKeys: readonly string[] = [...valueKeys, counterKey, documentKey, lockedKey]

export type Right = 'none' | 'prefix' | 'write' | 'own'

/** `reach` has the agents that `at` can call during the step. */
export type Step = { readonly at: number } & (
  | { readonly kind: 'write'; readonly edits: readonly Edit[] }
  | { readonly kind: 'snapshot' | 'lock'; readonly reach: readonly number[] }
  | { readonly kind: 'lose-lock' | 'restart' }
  | { readonly kind: 'meet'; readonly other: number }
  | { readonly kind: 'skew' | 'wait' | 'clean'; readonly ms: number }
  | {
      readonly kind: 'permit'
      readonly other: number
      readonly right: Right
      readonly reach: readonly number[]
    }
  | {
      readonly kind: 'recover' | 'hand-over'
      readonly other: number
      readonly reach: readonly number[]
    }
)

export type Edit = readonly [kind: 'set' | 'delete' | 'add' | 'append', key: string]

const skewsMs = [0, 0, 0, 30_000, -30_000, -hour, hour, 72 * hour]

export function randomSteps(random: SeededRandom, count: number): readonly Step[] {
  const some = <Item>(chance: number, items: readonly Item[]) =>
    random.chance(chance) ? items : []
  const times = <Item>(length: number, item: Item) => Array.from({ length }, () => item)
  const hasOwners = random.chance(0.4)
  const rights: readonly Right[] = ['none', 'none', 'prefix', 'write', 'write']
  const edits: readonly Edit[] = [
    ...valueKeys.flatMap((key): Edit[] => [
      ['set', key],
      ['set', key],
      ['delete', key],
    ]),
    ...some<Edit>(0.6, [
      ...times<Edit>(6, ['add', counterKey]),
      ['set', counterKey],
      ['delete', counterKey],
    ]),
    ...some<Edit>(0.6, [...times<Edit>(6, ['append', documentKey]), ['delete', documentKey]]),
  ]
  // Few entries have more conflicts.
  const only = random.chance(0.4) ? random.pick(edits)[1] : undefined
  const chosen = edits.filter(([, key]) => only === undefined || key === only)
  const kinds: readonly Step['kind'][] = [
    ...times(12, 'write' as const),
    ...times(random.pick([4, 10]), 'meet' as const),
    'wait',
    'restart',
    ...some(0.6, ['snapshot', 'snapshot'] as const),
    ...some(0.5, ['lock', 'lock', 'lock', 'lose-lock'] as const),
    ...some(0.35, ['skew', 'skew'] as const),
    ...some(0.8, ['clean', 'clean', 'clean'] as const),
    ...some(hasOwners ? 1 : 0.5, ['permit', 'permit', 'permit', 'recover'] as const),
    ...some(hasOwners ? 1 : 0, ['permit', 'hand-over'] as const),
  ]
  const anyone = () => random.between(0, random.chance(0.7) ? carrier - 1 : agentsCount - 1)
  const owner = () => (hasOwners ? random.pick([0, 0, 1, 1, 2]) : 0)
  let restricted = 1
  return Array.from({ length: count }, (_, i): Step => {
    if (hasOwners && i < 2 && random.chance(0.7))
      return { kind: 'permit', at: 0, other: i + 1, right: 'own', reach: [i + 1] }
    const [kind, at, other] = [random.pick(kinds), anyone(), anyone()]
    const reach = [...new Set(Array.from({ length: random.between(0, 2) }, anyone))]
    if (kind === 'write') {
      const drawn = Array.from({ length: random.pick([1, 1, 2, 3]) }, () => random.pick(chosen))
      return { kind, at, edits: [...new Map(drawn.map((edit) => [edit[1], edit])).values()] }
    }
    if (kind === 'snapshot' || kind === 'lock') return { kind, at, reach }
    if (kind === 'meet') return { kind, at, other }
    if (kind === 'skew') return { kind, at, ms: random.pick(skewsMs) }
    if (kind === 'wait') return { kind, at, ms: random.pick([1, 5, 1000]) * hour }
    if (kind === 'clean')
      return {
        kind,
        at: random.chance(0.6) ? owner() : at,
        ms: random.pick([0, 0, hour / 6, 4 * hour]),
      }
    if (kind === 'permit') {
      const right = hasOwners && random.chance(0.25) ? 'own' : random.pick(rights)
      if (right === 'none' || right === 'prefix') restricted = other
      return {
        kind,
        at: owner(),
        other: right === 'write' && random.chance(0.5) ? restricted : other,
        right,
        reach,
      }
    }
    if (kind === 'recover') return { kind, at: owner(), other: restricted, reach }
    if (kind === 'hand-over') return { kind, at: owner(), other, reach: [other] }
    return { kind, at }
  })
}
