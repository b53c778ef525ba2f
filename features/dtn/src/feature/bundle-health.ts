// What an operator should know of the bundle node of an agent.

import type { HealthLine } from '@myelin/feature'
import type { BundleNode } from '../node/bundle-node.ts'
import type { AgentRadio } from './radios/agent-radio.ts'
import type { BundleSettings } from './settings.ts'

const fullShare = 0.9
/** Neighbours have this long to answer after a start, in ms. */
const settlingMs = 20_000

export interface BundleFacts {
  readonly node: BundleNode
  readonly bitchat: AgentRadio | undefined
  readonly dtn: BundleSettings['dtn']
  /** Time since the node has opened. */
  readonly ageMs: number
}

export function bundleHealth(facts: BundleFacts): readonly HealthLine[] {
  const heard = facts.bitchat?.heard().length
  const lines = [storeHealth(facts), neighbourHealth(facts)]
  if (heard === undefined) return lines
  const says = `agents within reach of the radio: ${heard}`
  return [...lines, { check: 'radio', state: 'ok', says, figures: { heard_agents: heard } }]
}

function storeHealth({ node, dtn }: BundleFacts): HealthLine {
  const { bundles, bytes } = node.usage
  const share = Math.max(bundles / dtn.bundlesMax, bytes / dtn.bytesMax)
  const line = { check: 'store', figures: { bundles, stored_bytes: bytes, used_ratio: share } }
  if (node.storeFailure !== undefined) {
    const mend = 'make room on the disk of the home; the agent tries again by itself'
    return { ...line, state: 'fault', says: node.storeFailure.message, mend }
  }
  const says = `stored bundles: ${bundles}; the store is ${Math.floor(100 * share)}% full`
  if (share < fullShare) return { ...line, state: 'ok', says }
  const mend = 'raise dtn.bundlesMax and dtn.bytesMax'
  return { ...line, state: share < 1 ? 'warning' : 'fault', says, mend }
}

/** Being alone is normal in such a network, so only configured neighbours are missed, and only while bundles wait. */
function neighbourHealth({ node, dtn, ageMs }: BundleFacts): HealthLine {
  const neighbours = new Set(node.neighbours).size
  const line = { check: 'neighbours', figures: { neighbours } }
  const isWaiting = () =>
    Iterator.from(node.held()).some(({ primary }) => !primary.destination.startsWith(node.node))
  if (neighbours > 0 || dtn.neighbours.length === 0 || ageMs < settlingMs || !isWaiting())
    return { ...line, state: 'ok', says: `neighbours in contact: ${neighbours}` }
  const says = 'bundles wait, and none of dtn.neighbours answers'
  return { ...line, state: 'warning', says, mend: 'check that they run at these addresses' }
}
