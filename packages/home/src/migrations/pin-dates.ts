// The first build of 0.3.0 gave a post-quantum pin from a certificate no date, but kept the last certificate of each peer.

import type { Store } from '@myelin/base'
import { type AgentId, SharedDocument } from '@myelin/identity'
import { certifiedKeyOf } from '@myelin/identity/x509'
import { storedChain } from '../known-certificates.ts'
import { postQuantumPinsForm } from '../post-quantum-pins.ts'

export async function addPinDates(store: Store): Promise<void> {
  const pins = await SharedDocument.open(store, postQuantumPinsForm)
  for (const agent of [...pins.entries.keys()]) {
    if (!isUndated(agent)) continue
    const [leaf] = await storedChain(store, agent)
    // Another process may have replaced it in the meantime.
    pins.refresh()
    const pin = pins.entries.get(agent)
    if (pin === undefined || !isUndated(agent)) continue
    const isNamed = leaf !== undefined && certifiedKeyOf([leaf])?.key === pin.key
    await pins.put(agent, { ...pin, certifiedMs: isNamed ? leaf.notBeforeMs : 0 })
  }

  function isUndated(agent: AgentId): boolean {
    const pin = pins.entries.get(agent)
    return pin?.source === 'certificate' && pin.certifiedMs === undefined
  }
}
