// Saves all that is readable from the damaged databases of a home whose agent does not run.

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { NodeError } from '@myelin/feature'
import { homeDatabaseName } from '@myelin/home'
import { damagedEnding, hasLosses, isInUse, type Repair, repairDatabase } from '@myelin/storage'
import { type DamagedFile, damagedFiles, databasesOf } from '../backup/damaged-files.ts'
import { endAuditLog, setAside } from '../backup/restore-effects.ts'
import { addTodo } from '../backup/restore-todo.ts'
import { builtInFeatures } from '../features/feature-list.ts'

export interface RepairOptions {
  readonly folder: string
  /** The databases that the settings keep outside of the home, by their names in a home. */
  readonly elsewhere: ReadonlyMap<string, string>
  /** Whether a database is replaced although something of it cannot be saved. */
  readonly acceptsLosses: boolean
}

export interface RepairedFile extends DamagedFile {
  /** What cannot be saved, in words. */
  readonly losses: readonly string[]
  readonly isRepaired: boolean
  /** The file as it was. */
  readonly original: string | undefined
  /** What the owner has to know or do now. */
  readonly todo: string | undefined
}

const trustedAgain =
  'A repair has lost a part of the trust store, so trusted agents may be missing, and removed agents may be admitted again. This agent connects to no peer until you have checked "myelin trust list", and run "myelin restore --done".'

/** The tables whose loss costs more than their names say. */
const rowNames: Readonly<Record<string, string>> = {
  peer: 'the names of senders, without which their mail is not delivered',
  type: 'the names of types, without which their mail is not delivered',
  unread: 'which mails are unread, so that some are not delivered',
  record: 'the keys of the vault, without which no other copy can bring it back',
}

/** Throws `NODE_HOME` if the home is in use. */
export async function repairHome({
  folder,
  elsewhere,
  acceptsLosses,
}: RepairOptions): Promise<RepairedFile[]> {
  const damaged = await damagedFiles(folder, elsewhere)
  const used =
    damaged.length === 0 ? undefined : (await databasesOf(folder, elsewhere)).find(isInUse)
  if (used !== undefined)
    throw new NodeError('NODE_HOME', `a process has ${used} open; stop the agent first`, {
      kind: 'usage',
    })
  const repaired: RepairedFile[] = []
  for (const file of damaged) {
    const { path, isRepairable } = file
    const accepts = (repair: Repair): boolean => acceptsLosses || !hasLosses(repair)
    // This comes first, so that a crash leaves no incomplete trust store that serves peers.
    const isTrust = acceptsLosses && isRepairable && basename(path) === homeDatabaseName
    const isHeld = isTrust && hasLosses(repairDatabase(path, () => false))
    if (isHeld) await addTodo(dirname(path), trustedAgain)
    const repair = isRepairable ? repairDatabase(path, accepts) : 'nothing'
    const isRepaired = isRepairable && accepts(repair)
    const next =
      isRepaired && hasLosses(repair)
        ? await followUp(path, repair, { folder, elsewhere })
        : undefined
    const todo = isHeld ? trustedAgain : next
    const original =
      isRepaired && existsSync(path + damagedEnding) ? path + damagedEnding : undefined
    repaired.push({ ...file, losses: lossesOf(repair), isRepaired, original, todo })
  }
  return repaired
}

async function followUp(
  path: string,
  repair: Repair,
  { folder, elsewhere }: Omit<RepairOptions, 'acceptsLosses'>,
): Promise<string | undefined> {
  const lacks = (...tables: string[]): boolean =>
    repair === 'nothing' ||
    tables.some((table) => repair.incomplete.includes(table) || table in repair.damaged)
  if (path.endsWith(join('/', 'topics', 'topics.db')) && lacks('logs', 'skipped')) {
    await skipCursors(dirname(dirname(path)))
    return 'The cursors of retained topics continue far higher, because the last ones are not known.'
  }
  const isElsewhere = path === elsewhere.get('audit/log.db')
  if (isElsewhere || path.endsWith(join('/', 'audit', 'log.db'))) {
    const ended = await endAuditLog(isElsewhere ? folder : dirname(dirname(path)))
    return isElsewhere
      ? 'A log that lacks entries cannot grow. Give the setting audit.file another path.'
      : `A log that lacks entries cannot grow, so a new one begins. The old one is in ${ended}.`
  }
  const vault = /[/\\]vaults[/\\](\w+)\.sqlite$/.exec(path)?.[1]
  if (vault === undefined) return undefined
  return lacks('record')
    ? `Without its keys, this copy is lost. Restore a backup, or forget it and let another owner share ${vault} again.`
    : `Get the rest from another copy with: myelin vault check ${vault}`
}

/** Topics do the same after a restore. */
async function skipCursors(folder: string): Promise<void> {
  const restoring = {
    folder,
    names: ['topics/topics.db'],
    isWholeCluster: false,
    holdJobs: () => {},
  }
  const topics = builtInFeatures.find(({ name }) => name === 'topics')
  await topics?.restore?.({ ...restoring, setAside: (name) => setAside(folder, name) })
}

function lossesOf(repair: Repair): readonly string[] {
  if (repair === 'nothing') return ['all of it']
  return [
    ...Object.entries(repair.damaged).map(
      ([table, count]) => `${count} of the values in the table ${table}`,
    ),
    ...repair.incomplete.map((table) => rowNames[table] ?? `rows of the table ${table}`),
  ]
}
