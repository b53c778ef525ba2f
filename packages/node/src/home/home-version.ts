// The version of a home (docs/operations/upgrading.md#stored-data). An agent converts an earlier home before it attaches its features,
// and refuses a later one. Each conversion can be repeated, because the version is written last.

import { join } from 'node:path'
import { type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { tryLock } from '@myelin/storage'

export const homeVersionName = 'myelin-format.json'
/** A home without the file has version 1. */
export const homeVersion = 2

/** How long to wait for another process that converts the home. */
const lockWaitMs = 30_000

/** Throws `NODE_HOME` for the home of a later release, and for a damaged file. */
export async function readHomeVersion(store: Store, home = 'the home'): Promise<number> {
  const bytes = await store.get(homeVersionName)
  if (bytes === undefined) return 1
  const version = versionIn(bytes)
  if (version !== undefined && version <= homeVersion) return version
  const message =
    version === undefined
      ? `${homeVersionName} in ${home} is damaged; delete that file, and the next start writes it again`
      : `${home} has format ${version}, which a newer Myelin has written, and this one reads up to ${homeVersion}; upgrade Myelin, or restore a backup from before the upgrade`
  throw new NodeError('NODE_HOME', message, { kind: 'usage' })
}

/** On a full or read-only disk the home keeps its version, and the next start finds nothing to convert. */
export async function writeHomeVersion(store: Store): Promise<void> {
  const text = `${JSON.stringify({ version: homeVersion })}\n`
  await store.put(homeVersionName, utf8Encode(text)).catch(() => {})
}

/** Converts the files that belong to no feature. That needs no keys, so a restore does it too. */
export async function migrateOwnFiles(store: Store, found: number): Promise<void> {
  if (found < 2) await (await import('../admission/migrations/pin-dates.ts')).addPinDates(store)
}

/** Runs `migrate` for an earlier home, in one process at a time. */
export async function migrateHome(
  { store, version }: { readonly store: Store; readonly version: number },
  folder: string | undefined,
  migrate: (found: number) => Promise<void>,
): Promise<void> {
  if (version === homeVersion) return
  using _lock =
    folder === undefined
      ? undefined
      : tryLock(join(folder, homeVersionName), { waitMs: lockWaitMs }).lock
  await migrate(version)
  await writeHomeVersion(store)
}

function versionIn(bytes: Uint8Array): number | undefined {
  try {
    const { version } = JSON.parse(utf8Decode(bytes) ?? '')
    return Number.isSafeInteger(version) && version > 0 ? version : undefined
  } catch {
    return undefined
  }
}
