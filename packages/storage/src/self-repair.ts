// What an opening does with a database in which this process has met damage.

import { existsSync, statSync } from 'node:fs'
import type { DatabaseFormat } from './database-format.ts'
import { damage, damageIn, faultKindOf, forgetDamage } from './faults.ts'
import { findDamage } from './inspection.ts'
import { type Repair, repairDatabase } from './repair.ts'

/** The state of each file whose repair was refused. A store may try to open it several times a second. */
const refused = new Map<string, string>()
/** The state in which each file was last read whole. */
const examined = new Map<string, string>()
const foundSound = new Set<string>()

/**
 * Repairs the file if only tables in `items` have lost something, and otherwise throws. A store without `items` goes
 * on with what it can read.
 */
export function repairKnownDamage(path: string, format: DatabaseFormat, isShared: boolean): void {
  const { items, itemValues = [] } = format
  if (damageIn(path) === undefined) return
  // The last connection deletes this file, so another process has the database open.
  if (items !== undefined && isShared && existsSync(`${path}-shm`)) return
  const info = statSync(path, { throwIfNoEntry: false })
  const state = `${info?.ino} ${info?.size} ${info?.mtimeMs}`
  // The opening itself says what is wrong with a file that is gone or empty.
  const isNew = examined.get(path) !== state
  if (items === undefined || !info?.size || (isNew && isSoundAgain(path))) {
    forgetDamage(path)
    return
  }
  examined.set(path, state)
  const isConfined = (repair: Repair) =>
    repair !== 'nothing' &&
    repair.incomplete.every((table) => items.includes(table)) &&
    Object.keys(repair.damaged).every(
      (table) => items.includes(table) || itemValues.includes(table),
    )
  if (refused.get(path) !== state && isConfined(repairDatabase(path, isConfined))) return
  refused.set(path, state)
  throw damage('more than single items cannot be read')
}

/** Its owner may have replaced the file. If its store fails again, the tables disagree, which a repair ends too. */
function isSoundAgain(path: string): boolean {
  if (foundSound.delete(path) || findDamage(path) !== undefined) return false
  foundSound.add(path)
  return true
}

/** Opens a store, and once more if that has met damage, which the second opening may repair. */
export function openRepairing<Store>(open: () => Store): Store {
  try {
    return open()
  } catch (error) {
    if (faultKindOf(error) !== 'damaged') throw error
    return open()
  }
}
