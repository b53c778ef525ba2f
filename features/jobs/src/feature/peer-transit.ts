// What the stream and the sessions with a peer show of the traffic between them.

import type { AgentId } from '@myelin/identity'
import type { Transit } from '../backend.ts'
import { overtakingBytesMax } from '../limits.ts'
import type { RpcStream } from '../rpc/rpc-stream.ts'
import type { PeerHost } from './peer-host.ts'

export function transitOf(host: PeerHost, peer: AgentId, rpc: RpcStream): Transit {
  const { sentBytes, receivedBytes } = rpc
  return { sentBytes, receivedBytes, outageMs: outageMsOf(host, peer) }
}

/** It is 0 in a local network. */
export function outageMsOf({ fabric }: PeerHost, peer: AgentId): number {
  return Math.max(0, ...fabric.sessionsWith(peer).map(({ outageMs }) => outageMs))
}

/** The bytes from a peer on paths where a stream can wait long behind them. */
export function wideAreaBytesFrom({ fabric }: PeerHost, peer: AgentId): number {
  const sessions = fabric.sessionsWith(peer).filter(({ outageMs }) => outageMs > 0)
  return sessions.reduce((sum, { stats }) => sum + stats.bytesReceived, 0)
}

/**
 * Counts all traffic with the peer until the calls that are open now have left, and from then on what
 * the answer may wait behind. Later calls do not count, so they cannot hide a keeper that hangs.
 */
export function meterOf(host: PeerHost, peer: AgentId, rpc: RpcStream): () => number {
  const { fabric } = host
  const firstBytes = wideAreaBytesFrom(host, peer)
  const endBytes = rpc.sentBytes + rpc.queuedBytes
  const streamBytes = rpc.receivedBytes
  let sessionBytes = fabric.transferredBytes(peer)
  return () => {
    if (rpc.sentBytes < endBytes) sessionBytes = fabric.transferredBytes(peer)
    const besideBytes = Math.min(wideAreaBytesFrom(host, peer) - firstBytes, overtakingBytesMax)
    return sessionBytes + Math.max(rpc.receivedBytes - streamBytes, besideBytes)
  }
}
