// A backup may hold approvals that were withdrawn since, so a restored site has none.

import { fileStore } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { SiteStore } from './site-store.ts'

export async function restoreSite({ folder }: Restoring): Promise<readonly string[]> {
  await new SiteStore({ store: fileStore(folder), path: undefined }).clearPrograms()
  return [
    'The site has no approved programs. Check its coordinators, its data folder and its budget with "myelin site status" before you approve one again.',
  ]
}
