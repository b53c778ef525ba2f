// What a restore has left to the owner. It stays in the home, and in the health report, until the
// owner confirms it. That also ends the holds, in this home and in those inside it.

import { readdir, readFile, rm } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import type { FeatureHealth } from '@myelin/feature'
import { type RestoreHold, restoreConfirmation, restoreHoldsName } from '@myelin/storage'

const fileName = 'restore-todo.json'

export async function keepTodo(home: string, todo: readonly string[]): Promise<void> {
  const path = join(home, fileName)
  if (todo.length === 0) return await rm(path, { force: true })
  await writeFileAtomic(path, utf8Encode(`${JSON.stringify({ version: 1, todo }, null, 2)}\n`))
}

/** Adds a step, and holds peers and jobs back until the owner confirms it. */
export async function addTodo(home: string, step: string): Promise<void> {
  await keepTodo(home, [...new Set([...(await readTodo(home)), step])])
  await keepHolds(home, ['peers', 'jobs'])
}

/** Replaces the holds of a home. Its backup may have had some of an earlier restore. */
export async function keepHolds(home: string, holds: readonly RestoreHold[]): Promise<void> {
  const folder = join(home, restoreHoldsName)
  await rm(folder, { recursive: true, force: true })
  for (const hold of holds) await writeFileAtomic(join(folder, hold), new Uint8Array(0))
}

/** Confirms that all is done which a restore has asked for, and resolves with that. The agent may be running. */
export async function confirmRestore(home: string): Promise<readonly string[]> {
  const todo = await readTodo(home)
  // A folder that was not restored may have homes of others inside it.
  const names = todo.length === 0 ? [] : await readdir(home, { recursive: true })
  for (const name of [
    ...names.filter((one) => basename(one) === restoreHoldsName),
    restoreHoldsName,
  ])
    await rm(join(home, name), { recursive: true, force: true })
  await keepTodo(home, [])
  return todo
}

/** Never rejects. */
export async function restoreHealth(home: string | undefined): Promise<readonly FeatureHealth[]> {
  if (home === undefined) return []
  const todo = await readTodo(home)
  return todo.map((says) => ({
    ...({ about: 'restore', check: 'todo', state: 'warning', says } as const),
    mend: restoreConfirmation(resolve(home)),
    figures: { steps_left: todo.length },
  }))
}

async function readTodo(home: string): Promise<readonly string[]> {
  try {
    return JSON.parse(await readFile(join(home, fileName), 'utf8')).todo.map(String)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    return [`The agent was restored, and ${fileName} cannot be read; see "myelin help restore".`]
  }
}
