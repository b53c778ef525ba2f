// Visits what lies in a folder of the receiver. It never follows a link, which a recursive `readdir` can.

import { lstatSync, readdirSync, type Stats } from 'node:fs'
import { join } from 'node:path'
import { pace } from './pace.ts'

/** The owner and other users may move, lock or mount things in what has arrived. */
const outOfReach = /^E(?:NOENT|ACCES|PERM|NOTDIR|LOOP|NAMETOOLONG|STALE|NOTCONN)$/

/** Visits a folder before it reads it, and leaves out what is out of reach. */
export async function walkTree(
  top: string,
  visit: (path: string, stats: Stats) => void,
): Promise<void> {
  const [open, pause] = [[top], pace()]
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const path = next
    const stats = withinReach(() => lstatSync(path))
    if (stats !== undefined) visit(path, stats)
    if (stats?.isDirectory())
      for (const name of withinReach(() => readdirSync(path)) ?? []) open.push(join(path, name))
    await pause()
  }
}

function withinReach<Value>(look: () => Value): Value | undefined {
  try {
    return look()
  } catch (error) {
    if (!outOfReach.test(Object(error).code)) throw error
    return undefined
  }
}
