// What the files of an agent that is not running say of its anchors.

import { existsSync } from 'node:fs'
import { AuditDatabase, originName } from '@myelin/audit'
import { fileStore } from '@myelin/base/system'
import { merkleRoot, nodesOf, proveMerkleRange } from '@myelin/crypto'
import type { Configuration } from '../configuration/config-settings.ts'
import { auditFileOf } from './agent-audit.ts'
import { comparedWithLog, loadAnchorState } from './anchor-state.ts'

/** With the size of the log. Undefined if there is none. */
export async function notedAnchors(
  home: string,
  audit: Pick<Configuration['audit'], 'file' | 'rekorUrl'>,
) {
  const file = auditFileOf({ home, audit })
  if (file === undefined || !existsSync(file)) return undefined
  const store = fileStore(home)
  const origin = Buffer.from((await store.get(originName)) ?? []).toString()
  const noted = await loadAnchorState(store, `${origin} ${audit.rekorUrl}`)
  using log = AuditDatabase.read(file)
  const [nodes, size] = [nodesOf(log), log.size]
  const head = { size, root: merkleRoot(nodes, size) }
  const state =
    noted && (await comparedWithLog(noted, head, (range) => proveMerkleRange(nodes, range)))
  return { state, size }
}
