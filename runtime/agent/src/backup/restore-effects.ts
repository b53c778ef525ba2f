// What a restore does to the stores of a home, and what it leaves to the owner. The backup does not
// know what the agent did after it, so a feature whose state must not go back declares a `restore`.

import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { originName } from '@myelin/audit'
import { renameFile } from '@myelin/base/system'
import type { AnyFeature, Restoring } from '@myelin/feature'

/** Returns what the owner still has to do, in sentences. */
export async function applyRestoreEffects(
  restoring: Restoring,
  features: readonly AnyFeature[],
): Promise<readonly string[]> {
  const todo: string[] = []
  for (const feature of features) todo.push(...((await feature.restore?.(restoring)) ?? []))
  return todo
}

/** Returns the name with which a folder was moved out of the way. */
export async function setAside(folder: string, name: string): Promise<string> {
  const ended = `${name}-until-backup`
  let free = ended
  for (let number = 2; existsSync(join(folder, free)); number += 1) free = `${ended}-${number}`
  if (existsSync(join(folder, name))) await renameFile(join(folder, name), join(folder, free))
  return free
}

/**
 * Starts a new log, even if the backup has none, because the original has signed trees that are not
 * known here. An authority creates a new key for its log. An agent keeps its key, so its log gets
 * another name. Returns the folder that has the old log.
 */
export async function endAuditLog(folder: string): Promise<string> {
  const ended = await setAside(folder, 'audit')
  const key = join(folder, 'keys', 'audit-log.key')
  const origin = join(folder, originName)
  if (!existsSync(key)) await writeFile(origin, '', { mode: 0o600 })
  else for (const path of [key, origin]) await rm(path, { force: true })
  return join(folder, ended)
}
