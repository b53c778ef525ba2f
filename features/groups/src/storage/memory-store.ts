// A group store in memory, for groups that end with the process and for tests.

import type { GroupStore } from '../ports.ts'

/** Makes a store in memory. */
export function memoryGroupStore(records: Map<string, Uint8Array> = new Map()): GroupStore {
  return {
    read: async (prefix) => [...records].filter(([key]) => key.startsWith(prefix)),
    write: async (changes) => {
      for (const [key, value] of changes) {
        if (value === undefined) records.delete(key)
        else records.set(key, value.slice())
      }
    },
  }
}
