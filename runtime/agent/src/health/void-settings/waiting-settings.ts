// Settings of security that a reload has read, but that only a start can apply.

import { NodeError } from '@myelin/feature'
import { requiredSettings } from '../../requirements/requirement-list.ts'

/** With the requirements of a home, these are the settings of security, apart from those that only tune. */
const protecting =
  /^(?:(?:keys|crypto|session|tls|certificates|access|response|audit|proxy|onion|mix|htx|credentials)\.|mesh\.(?:admission|keyFile)|websocket\.origins|quic\.requireCookie|jobs\.servesPeers|libp2p\.(?:plainNoise|relayFor)|metrics\.host)/
const tuning =
  /^(?:session\.(?:heartbeatIntervalMs|recordBytes|sharedMemory|polling)|onion\.(?:buildMs|idleMs|routesMax)|mix\.threads|access\.policyCheckMs)$/

/** Throws `NODE_CONFIGURATION` if one of the settings that wait for a restart is one of security. */
export function refuseWaitingProtections(waiting: readonly string[]): void {
  const found = waiting.filter(
    (path) => requiredSettings.includes(path) || (protecting.test(path) && !tuning.test(path)),
  )
  if (found.length === 0) return
  const message = `a reload cannot apply ${found.join(', ')}, so the agent keeps all its earlier settings; restart it`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
