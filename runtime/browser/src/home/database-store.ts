// The port `Store` over the database of a home.

import type { Store } from '@myelin/base'
import { change, type HomeDatabase, read } from './database.ts'

export function databaseStore(database: HomeDatabase): Store {
  return {
    get: (key) => read<Uint8Array | undefined>(database, 'entries', (table) => table.get(key)),
    put: (key, value) => change(database, 'entries', (table) => table.put(value.slice(), key)),
    delete: (key) => change(database, 'entries', (table) => table.delete(key)),
    list: async (prefix) => {
      const keys = await read(database, 'entries', (table) => table.getAllKeys())
      return keys.map(String).filter((key) => key.startsWith(prefix))
    },
  }
}
