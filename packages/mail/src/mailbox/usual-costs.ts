// Estimates for paths that tell no cost of their own. Each is worse than the one before it in every
// respect, so their order is the same whatever is preferred.

import { joinCosts, type RouteCost } from './navigator.ts'
import type { MailPathName } from './ports.ts'

const bytesPerMs = 1000
/** A phone keeps its modem or Wi-Fi awake for a second at 100 mA, and longer for more bytes. */
const wakeMah = 100 / 3600

/** The recipient fetches its mail later, and the relay sees who wrote it. */
const relayStay: RouteCost = { latencyMs: 60_000, energyMah: 0, attempts: 1.05, exposure: 1 }
/** Several nodes carry copies until one meets the recipient. */
const journey: RouteCost = { latencyMs: 3_600_000, energyMah: 0, attempts: 2, exposure: 8 }

/** Returns the estimated cost of so many bytes on a path with this name. */
export function usualCostOf(name: MailPathName, bytes: number): RouteCost {
  const latencyMs = 50 + bytes / bytesPerMs
  const leg = { latencyMs, energyMah: wakeMah * (1 + latencyMs / 1000), attempts: 1, exposure: 0 }
  if (name === 'direct') return leg
  return name === 'relay' ? joinCosts(leg, relayStay, leg) : joinCosts(leg, journey, leg, leg)
}
