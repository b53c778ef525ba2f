// Coding agents look for their agent in one folder only, and make a new one there if it is empty.
// A restore of that agent to any other folder does nothing for them.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { userFolder } from '@myelin/home'
import type { RestoredFolder } from '@myelin/node'

/** Throws `NODE_BACKUP`. The usual advice, to name another folder, would mislead here. */
export function refuseUsedHost(folder: string): void {
  if (folder !== hostFolder() || !existsSync(folder)) return
  const message = `${folder} exists already, and coding agents use no other folder; ${clearing()}`
  throw new NodeError('NODE_BACKUP', message, { kind: 'usage' })
}

/** Empty unless the backup is of the agent that coding agents use. */
export function hostAdvice(folder: string, { files }: RestoredFolder): readonly string[] {
  // `connect` writes the first; an agent that `mcp` has started has the other two.
  const wasHost = 'network.json' in files || ('agent.log' in files && 'assistants.sqlite' in files)
  if (!wasHost) return []
  if (folder === hostFolder()) return ['For your coding agents, run: myelin connect']
  return [
    `Coding agents will not use it here, only in ${hostFolder()}. If that exists, ${clearing()}.`,
    `Then move ${folder} there instead of starting it, and run: myelin connect`,
  ]
}

function clearing(): string {
  return `close the sessions of coding agents, run "myelin down --home ${shellWord(hostFolder())}" and move that folder away`
}

function hostFolder(): string {
  return join(userFolder(), 'agents', 'host')
}
