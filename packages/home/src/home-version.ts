// The version of a home (docs/operations/upgrading.md#stored-data). An agent converts an earlier home before it attaches its features,
// and refuses a later one. The version is written last, so each start repeats a conversion that has failed.

import { join } from 'node:path'
import { describeError, type Logger, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { tryLock } from '@myelin/storage'

export const homeVersionName = 'myelin-format.json'
/** A home without the file has version 1. */
export const homeVersion = 2

interface HomeToMigrate {
  readonly store: Store
  readonly version: number
  readonly folder: string | undefined
  readonly logger: Logger
}

export const versionAdvice = 'delete that file, and the next start writes it again'

/** Throws `NODE_HOME` for the home of a later release, and for a damaged file. */
export async function readHomeVersion(store: Store, home = 'the home'): Promise<number> {
  const bytes = await store.get(homeVersionName)
  if (bytes === undefined) return 1
  const version = versionIn(bytes)
  if (version !== undefined && version <= homeVersion) return version
  const message =
    version === undefined
      ? `${homeVersionName} in ${home} is damaged; ${versionAdvice}`
      : `${home} has format ${version}, which a newer Myelin has written, and this one reads up to ${homeVersion}; upgrade Myelin, or restore a backup from before the upgrade`
  throw new NodeError('NODE_HOME', message, { kind: 'usage' })
}

export async function writeHomeVersion(store: Store): Promise<void> {
  await store.put(homeVersionName, utf8Encode(`${JSON.stringify({ version: homeVersion })}\n`))
}

/** Converts the files that belong to no feature. That needs no keys, so a restore does it too. */
export async function migrateOwnFiles(store: Store, found: number): Promise<void> {
  if (found < 2) await (await import('./migrations/pin-dates.ts')).addPinDates(store)
}

/** Runs `migrate` for an earlier home, unless another agent does. An agent also starts on a full or read-only disk. */
export async function migrateHome(
  { store, version, folder, logger }: HomeToMigrate,
  migrate: (found: number) => Promise<void>,
): Promise<void> {
  if (version === homeVersion) return
  const taken = folder === undefined ? undefined : tryLock(join(folder, homeVersionName))
  using _lock = taken?.lock
  if (taken?.isBusy) return
  try {
    await migrate(version)
    // The opening of the home has tried this, and may have failed.
    await migrateOwnFiles(store, version)
    await writeHomeVersion(store)
  } catch (error) {
    logger.log('warn', 'home-not-converted', { reason: describeError(error) })
  }
}

function versionIn(bytes: Uint8Array): number | undefined {
  try {
    const { version } = JSON.parse(utf8Decode(bytes) ?? '')
    return Number.isSafeInteger(version) && version > 0 ? version : undefined
  } catch {
    return undefined
  }
}
