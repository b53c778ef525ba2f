// The files of the A2A server in a home: what a restore does to them, and their end.

import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { AllDuties, Restoring } from '@myelin/feature'
import { a2aHealth } from './a2a-health.ts'
import { withSdk } from './with-sdk.ts'

/** A token may have been revoked after the backup. */
export async function restoreA2a({ folder, names }: Restoring): Promise<readonly string[]> {
  if (!names.includes('a2a-tokens.json')) return []
  await writeFile(join(folder, 'a2a-tokens.json'), '{}')
  return [
    'Tokens of A2A clients may have been revoked after the backup, so none is valid; give out new ones with "myelin a2a token NAME".',
  ]
}

/** The server is a process of its own, and its clients are no peers. */
export function a2aDuties(home: string | undefined): AllDuties {
  return {
    health: () => (home === undefined ? [] : a2aHealth(home)),
    forgetPeer: async () => ({ remaining: [], unchecked: [] }),
    end: async () => {
      if (home === undefined || !existsSync(join(home, 'a2a.sqlite'))) return
      // This throws while a server has the tasks.
      const { TaskDatabase } = await withSdk()
      new TaskDatabase(join(home, 'a2a.sqlite'))[Symbol.dispose]()
    },
  }
}
