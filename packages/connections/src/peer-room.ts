// Decides which peer makes room in a full list of peers.

import type { AgentId } from '@myelin/identity'

export interface PeerRoom {
  /** Other peers make room before those for which this is true. */
  isNeeded(agent: AgentId): boolean
  /** A lower limit for the other peers. */
  readonly passingMax?: number | undefined
}

/** Takes a list with its oldest peer first. Returns undefined if there is room for another. */
export function peerToDrop(
  peers: ReadonlyMap<AgentId, unknown>,
  sizeMax: number,
  { isNeeded, passingMax = sizeMax }: PeerRoom,
): AgentId | undefined {
  if (peers.size >= sizeMax)
    return peers.keys().find((agent) => !isNeeded(agent)) ?? peers.keys().next().value
  if (peers.size < passingMax) return undefined
  const passing = [...peers.keys()].filter((agent) => !isNeeded(agent))
  return passing.length >= passingMax ? passing[0] : undefined
}

export const anyPeer: PeerRoom = { isNeeded: () => false }
