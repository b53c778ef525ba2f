// Makes the team of a restored home safe. Colleagues may have been removed and invitations used after
// the backup, so neither counts, whatever another machine still believes, until the person decides again.

import { silentLogger } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { TeamRegistry } from './team-registry.ts'

export async function restoreTeam(folder: string): Promise<void> {
  const registry = await TeamRegistry.open(fileStore(folder), silentLogger)
  await registry.change((state) => {
    state.restoredMs = state.nextMs(Date.now())
    state.invitations.clear()
  })
}
