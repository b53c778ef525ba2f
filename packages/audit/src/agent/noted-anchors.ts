// What the files of an agent that is not running say of its anchors.

import { existsSync } from 'node:fs'
import { AuditDatabase, originName } from '@myelin/audit'
import { fileStore } from '@myelin/base/system'
import type { CoreConfiguration } from '@myelin/config'
import { merkleRoot, nodesOf, proveMerkleRange } from '@myelin/crypto'
import { auditFileOf } from './agent-audit.ts'
import { anchoredUrlsOf, continuedState, loadAnchorState } from './anchor-state.ts'

/** With the size of the log. Undefined if there is none, and none was anchored. */
export async function notedAnchors(
  home: string,
  audit: Pick<CoreConfiguration['audit'], 'file' | 'rekorUrl'>,
) {
  const file = auditFileOf({ home, audit })
  const store = fileStore(home)
  const named = await store.get(originName)
  // A restore leaves an empty name.
  const noted = named?.length === 0 ? undefined : await loadAnchorState(store)
  if (file === undefined || !existsSync(file)) {
    if (noted === undefined || anchoredUrlsOf(noted).length === 0) return undefined
    return { state: { lost: noted.of.split(' ', 1).join(), ...noted }, size: 0 }
  }
  using log = AuditDatabase.read(file)
  const [nodes, size] = [nodesOf(log), log.size]
  if (noted === undefined) return { state: undefined, size }
  const state = await continuedState(
    noted,
    {
      origin: named ? Buffer.from(named).toString() : noted.of.split(' ', 1).join(),
      rekorUrl: audit.rekorUrl,
      head: { size, root: merkleRoot(nodes, size) },
      prove: (range) => proveMerkleRange(nodes, range),
    },
    noted.coveredMs,
  )
  const isKnown = state.of === noted.of || (state.lost ?? state.broken) !== undefined
  return { state: isKnown ? state : undefined, size }
}
