// What a running agent does when the file of its mesh key has a new one.

import type { MeshTrust } from '@myelin/admission'
import { watchMeshKey } from '@myelin/admission'
import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { AgentId, MeshKey } from '@myelin/identity'
import type { PeerDiscovery } from '../discovery/agent-discovery.ts'
import type { OwnRecord } from './own-record.ts'

/** By then, the other agents that read the same file have the new key too. */
const reconnectMs = 1000

interface MeshKeyParts {
  readonly meshTrust: MeshTrust | undefined
  readonly fabric: Fabric
  readonly discovery: Pick<PeerDiscovery, 'searchAgain'>
  readonly record: OwnRecord
  readonly clock: Clock
  readonly logger: Logger
}

/** Undefined if the agent has no key from a file. */
export function followMeshKey(parts: MeshKeyParts): Disposable | undefined {
  const { meshTrust, fabric, clock, logger } = parts
  if (meshTrust?.path === undefined) return undefined
  const adopt = (key: MeshKey) => {
    const peers = fabric.peers().map(({ agent }) => agent)
    if (!meshTrust.replaceKey(key)) return
    logger.log('info', 'mesh-key-replaced', { file: meshTrust.path })
    meetAgain(parts, peers).catch((error) => {
      if (!fabric.closeSignal.aborted)
        logger.log('warn', 'discovery-problem', { reason: describeError(error) })
    })
  }
  return watchMeshKey({ path: meshTrust.path, clock, logger, adopt })
}

/** The sessions of the members have ended with their passes. */
async function meetAgain(parts: MeshKeyParts, peers: readonly AgentId[]): Promise<void> {
  const { fabric, discovery, record, clock } = parts
  await record.settled()
  await sleep(clock, reconnectMs, fabric.closeSignal)
  await discovery.searchAgain()
  await Promise.allSettled(peers.map((peer) => fabric.connect(peer)))
}
