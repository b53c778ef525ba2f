// PRoPHET (RFC 6693): a node can probably be reached if it was met often, either by this node or by
// others that this one meets often. A neighbour gets a bundle if it is more likely to deliver it
// than this node (strategy GRTR, §3.6).

import { RecentMap } from '@myelin/base'
import type { Endpoint } from '../bundle/endpoint.ts'
import { predictabilitiesMax } from '../limits.ts'
import { type Router, shareWithDestination } from './router.ts'

/** Settings of PRoPHET. */
export interface ProphetOptions {
  /** How long it usually takes until two nodes meet again, in ms. Earlier meetings count less. */
  readonly encounterMs?: number
  /** After each interval of this length, the predictabilities are multiplied by `gamma`. */
  readonly agingMs?: number
}

/** §3.3, with its recommended values. */
const encounterMax = 0.7
const encounterFirst = 0.5
const firstThreshold = 0.1
const beta = 0.9
const gamma = 0.999
const delta = 0.01

interface Entry {
  value: number
  /** When this node has last met the other one. */
  metMs: number | undefined
}

/** Makes a router for PRoPHET. */
export function prophetRouter(options: ProphetOptions = {}): Router {
  const { encounterMs = 1_800_000, agingMs = 30_000 } = options
  const entries = new Map<Endpoint, Entry>()
  /** The last notices of neighbours. */
  const told = new RecentMap<Endpoint, ReadonlyMap<Endpoint, number>>(predictabilitiesMax)
  let agedMs: number | undefined

  /** Equation 2. Nodes with a low value are forgotten. */
  function age(nowMs: number): void {
    agedMs ??= nowMs
    const steps = Math.floor((nowMs - agedMs) / agingMs)
    if (steps <= 0) return
    agedMs += steps * agingMs
    const factor = gamma ** steps
    for (const [node, entry] of entries) {
      entry.value *= factor
      if (entry.value < firstThreshold / 10) entries.delete(node)
    }
  }

  function put(node: Endpoint, entry: Entry): void {
    if (entries.size >= predictabilitiesMax && !entries.has(node)) {
      const least = [...entries].reduce((a, b) => (b[1].value < a[1].value ? b : a))
      entries.delete(least[0])
    }
    entries.set(node, entry)
  }

  return {
    name: 'prophet',
    copies: 1,
    isTalkative: true,
    /** Equation 1. */
    met(neighbour, nowMs) {
      age(nowMs)
      const known = entries.get(neighbour)
      if (known === undefined || known.value < firstThreshold) {
        put(neighbour, { value: encounterFirst, metMs: nowMs })
        return
      }
      const sinceMs = known.metMs === undefined ? encounterMs : nowMs - known.metMs
      const encounter = encounterMax * Math.min(1, sinceMs / encounterMs)
      const value = known.value + (1 - delta - known.value) * encounter
      put(neighbour, { value, metMs: nowMs })
    },
    /** Equation 3. */
    learn(neighbour, list, nowMs) {
      age(nowMs)
      const values = new Map(list.map(({ node, value }) => [node, value]))
      told.set(neighbour, values)
      const ours = entries.get(neighbour)?.value ?? 0
      for (const [node, theirs] of values) {
        if (node === neighbour) continue
        const known = entries.get(node)
        const value = ours * theirs * beta
        if (value > (known?.value ?? firstThreshold / 10)) {
          put(node, { value, metMs: known?.metMs })
        }
      }
    },
    tell(nowMs) {
      age(nowMs)
      return [...entries].map(([node, { value }]) => ({ node, value }))
    },
    share(bundle, neighbour, nowMs) {
      const direct = shareWithDestination(bundle, neighbour)
      if (direct !== undefined) return direct
      age(nowMs)
      const theirs = told.peek(neighbour)?.get(bundle.destination) ?? 0
      const ours = entries.get(bundle.destination)?.value ?? 0
      return theirs > ours ? { give: 1, keep: 1 } : undefined
    },
  }
}
