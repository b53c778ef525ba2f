// What a removed peer and a restore mean for the ticket keys.

import { shellWord } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { Forgetting, RemainingPart, RemainingParts, Restoring } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { HtxKeys } from './htx-keys.ts'
import { decodeKeyList, labelOf } from './key-list.ts'
import { keysFile, restoredFile } from './names.ts'

const kind = 'HTX key'

/** Revokes the keys that were issued for the peer's id or name. */
export async function forgetCaller(
  keys: HtxKeys,
  peer: AgentId,
  { mayEnd, name: peerName }: Forgetting,
): Promise<RemainingParts> {
  const all = [...(await keys.keys()), ...keys.held]
  const names = all.flatMap(({ name }) => (name && [peer, peerName].includes(name) ? [name] : []))
  const ended: RemainingPart[] = []
  const remaining: RemainingPart[] = []
  for (const name of names) {
    if (mayEnd) await keys.revoke(name)
    if (mayEnd) ended.push({ kind, name })
    else remaining.push({ kind, name, command: `myelin htx ticket --revoke ${shellWord(name)}` })
  }
  // A rotation locks out the peers that are away for longer than its grace, so it is the owner's decision.
  const note =
    'with the key in the address of this agent, it can still find the agent behind the site'
  remaining.push({ kind, name: 'own', command: 'myelin htx ticket --rotate', note })
  return { ended, remaining, unchecked: [] }
}

/** The id of the first key follows from a secret that may need a passphrase, so the agent does the work when it starts. */
export async function restoreKeys({ folder }: Restoring): Promise<readonly string[]> {
  const store = fileStore(folder)
  await store.put(restoredFile, new Uint8Array(0))
  const labels = await store
    .get(keysFile)
    .then((bytes) => bytes && decodeKeyList(bytes))
    .then((list) => (list === undefined ? ['own'] : [...list.held, ...list.keys].map(labelOf)))
    // The agent reports a damaged list.
    .catch(() => ['own'])
  return [
    `No peer can call through the web site yet: its ticket keys are held back, because some may have been revoked or replaced after the backup: ${[...new Set(labels)].join(', ')}. Make each of the others valid with "myelin htx ticket --confirm NAME", or all with "myelin htx ticket --confirm all".`,
  ]
}
