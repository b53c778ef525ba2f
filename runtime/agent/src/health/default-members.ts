// Lists the peers that an earlier version may have made members only because that was its default.

import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FeatureHealth } from '@myelin/feature'
import { homeDatabaseName, storedEntries } from '@myelin/home'
import { type TrustEntry, trustForm } from '@myelin/identity'
import { readDatabaseCopy } from '@myelin/storage'
import { counted } from './health-lines.ts'

const listedMax = 20

export function defaultMemberLines(entries: readonly TrustEntry[]): FeatureHealth[] {
  const all = entries.filter((one) => one.hasDefaultRoles && one.roles.includes('member'))
  if (all.length === 0) return []
  const listed = all
    .slice(0, listedMax)
    .map(({ agent, name }) => (name ? `${name} ${agent}` : agent))
  const more = all.length > listedMax ? `, and ${all.length - listedMax} more` : ''
  const says = `an earlier version has made ${counted(all.length, 'peer')} a member, who may read, approve and work on all jobs: ${listed.join(', ')}${more}`
  const hint =
    'name the role of each, also if it stays a member: myelin trust add AGENT --role peer'
  return [{ about: 'trust', check: 'roles', state: 'warning', says, mend: hint }]
}

/** The same for an agent that does not run. */
export async function restingDefaultMembers(home: string): Promise<FeatureHealth[]> {
  const path = join(home, homeDatabaseName)
  if (!existsSync(path)) return []
  const stored = await readDatabaseCopy(path, tmpdir(), (copy) => storedEntries(copy, trustForm))
  return defaultMemberLines(stored.map(([, entry]) => entry))
}
