// The records in which features keep their state: the file of an app, or the database of a page.

import { PoisoningMutex } from '@myelin/base'
import { change, type HomeDatabase, read } from '../home/database.ts'
import type { Home } from '../home/home.ts'
import type { Records } from '../home/records.ts'

/** Undefined for an agent without a home. */
export function recordsOf({ records, database }: Home): Records | undefined {
  return records ?? (database && databaseRecords(database))
}

function databaseRecords(database: HomeDatabase): Records {
  /** After a failed write, no later one may be stored: it could build on the lost one. */
  const writeMutex = new PoisoningMutex()
  return {
    read: async (prefix) => {
      await writeMutex.settled().catch(() => {})
      const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`)
      let keys: IDBRequest<IDBValidKey[]> | undefined
      const values = await read<Uint8Array[]>(database, 'entries', (table) => {
        keys = table.getAllKeys(range)
        return table.getAll(range)
      })
      return values.map((value, i) => [String(keys?.result[i]), value])
    },
    write: (changes) => {
      // The caller may wipe its bytes, and a view would store all of the memory behind it.
      const own = [...changes].map(([key, value]) => [key, value?.slice()] as const)
      return writeMutex.run(() =>
        change(database, 'entries', (table) => {
          for (const [key, value] of own)
            if (value === undefined) table.delete(key)
            else table.put(value, key)
        }),
      )
    },
  }
}
