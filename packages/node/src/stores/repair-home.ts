// Saves all that is readable from the damaged databases of a home whose agent does not run.

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { NodeError } from '@myelin/feature'
import { damagedEnding, hasLosses, isInUse, type Repair, repairDatabase } from '@myelin/storage'
import { type DamagedFile, damagedFiles, databasesOf } from '../backup/damaged-files.ts'
import { endAuditLog } from '../backup/restore-effects.ts'
import { addTodo } from '../backup/restore-todo.ts'
import { homeDatabaseName } from '../home/home-database.ts'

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
  'A repair has lost a part of the trust store, so removed agents may be admitted again. This agent connects to no peer until you confirm; check "myelin trust list", and remove them again.'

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
      isRepaired && hasLosses(repair) ? await followUp(path, elsewhere, folder) : undefined
    const todo = isHeld ? trustedAgain : next
    const original =
      isRepaired && existsSync(path + damagedEnding) ? path + damagedEnding : undefined
    repaired.push({ ...file, losses: lossesOf(repair), isRepaired, original, todo })
  }
  return repaired
}

async function followUp(
  path: string,
  elsewhere: RepairOptions['elsewhere'],
  folder: string,
): Promise<string | undefined> {
  const isElsewhere = path === elsewhere.get('audit/log.db')
  if (isElsewhere || path.endsWith(join('/', 'audit', 'log.db'))) {
    const ended = await endAuditLog(isElsewhere ? folder : dirname(dirname(path)))
    return isElsewhere
      ? 'A log that lacks entries cannot grow. Give the setting audit.file another path.'
      : `A log that lacks entries cannot grow, so a new one begins. The old one is in ${ended}.`
  }
  const vault = /[/\\]vaults[/\\](\w+)\.sqlite$/.exec(path)?.[1]
  return vault && `Get the rest from another copy with: myelin vault check ${vault}`
}

function lossesOf(repair: Repair): readonly string[] {
  if (repair === 'nothing') return ['all of it']
  return [
    ...Object.entries(repair.damaged).map(
      ([table, count]) => `${count} of the values in the table ${table}`,
    ),
    ...repair.incomplete.map((table) => `rows of the table ${table}`),
  ]
}
