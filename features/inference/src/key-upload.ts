// Sends the keys of a client one by one. Its thread makes the next key while the server gets and loads the last.

import { keysOf, type Layout } from './ckks/layout.ts'
import type { CkksThread } from './thread.ts'

/** Stops and returns false as soon as `send` does. */
export async function uploadKeys(
  thread: Pick<CkksThread, 'run'>,
  layout: Layout,
  send: (part: number, key: Uint8Array) => Promise<boolean>,
): Promise<boolean> {
  const count = keysOf(layout).length
  let making = thread.run('key', 0)
  for (let part = 0; part < count; part += 1) {
    const key = await making
    if (part + 1 < count) making = thread.run('key', part + 1)
    // After a failed `send`, nothing waits for that key.
    making.catch(() => {})
    if (!(await send(part, key))) return false
  }
  return true
}
