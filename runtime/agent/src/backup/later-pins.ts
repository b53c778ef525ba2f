// Carries over the keys by which the original home knows its peers, and which peers it hides.

import { hybridPinsFolder } from '@myelin/admission'
import { emptyBytes, equalBytes } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { hiddenFolder } from '@myelin/feature'
import {
  type PostQuantumPin,
  PostQuantumPins,
  postQuantumKeyPrefix,
  withReplacedKeys,
} from '@myelin/home'
import { type AgentId, parseAgentId } from '@myelin/identity'
import type { Comparison } from './later-changes.ts'

export async function carryOverPins(
  { store, changed }: Comparison,
  pinned: ReadonlyMap<AgentId, PostQuantumPin>,
): Promise<void> {
  const pins = await PostQuantumPins.open(store)
  // `require-known` refuses the key of a pin that was forgotten.
  const forgotten = pins
    .list()
    .filter(({ agent }) => !pinned.has(agent))
    .map((pin): PostQuantumPin => ({ ...pin, source: 'met' }))
  for (const later of [...pinned.values(), ...forgotten]) {
    const before = pins.get(later.agent)
    const pin = carriedPin(before, later)
    if (before?.key === pin.key && before.source === pin.source) continue
    await pins.put(pin)
    changed.add(pin.agent)
  }
}

/** No agent passes `require-known` that the backup would refuse, and a manual pin stays one. */
function carriedPin(before: PostQuantumPin | undefined, later: PostQuantumPin): PostQuantumPin {
  const pin = before === undefined ? later : withReplacedKeys(later, before)
  // With a date, a later certificate can still replace it.
  const date = pin.source === 'certificate' && { certifiedMs: pin.certifiedMs ?? 0 }
  if (before === undefined || before.source === 'met') return { ...pin, ...date, source: 'met' }
  return before.source === 'manual' && pin.source !== 'met' ? { ...pin, source: 'manual' } : pin
}

/** Hybrid pins and hidden peers have one file for each agent. */
export async function carryOverPeerFiles({ store, original, changed }: Comparison): Promise<void> {
  for (const folder of [hybridPinsFolder, `${hiddenFolder}/`])
    for (const name of await original.list(folder)) {
      const agent = parseAgentId(name.slice(folder.length))
      const [before, later] = [await store.get(name), await original.get(name)]
      if (!agent.ok || later === undefined || (before && equalBytes(before, later))) continue
      await store.put(name, later)
      changed.add(agent.value)
    }
}

/** No private key is taken from the original, which may have been in other hands. */
export async function ownKeyNotes({ store, original }: Comparison): Promise<string[]> {
  for (const name of await original.list(postQuantumKeyPrefix)) {
    const [before, later] = [await store.get(name), await original.get(name)]
    if (!equalConstantTime(before ?? emptyBytes, later ?? emptyBytes))
      return [
        `The original has changed ${name} since the backup, and peers that know a later post-quantum key refuse this agent; check "myelin keys post-quantum", and change the key if it is an old one.`,
      ]
  }
  return []
}
