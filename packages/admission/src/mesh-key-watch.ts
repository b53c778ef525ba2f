// Follows the file of the mesh key, so that a new key shuts agents out of running members too.

import { type FSWatcher, watch } from 'node:fs'
import { dirname } from 'node:path'
import { type Clock, choreClock, describeError, type Logger, Mutex, type Timer } from '@myelin/base'
import { fileState } from '@myelin/config'
import { readMeshKey } from '@myelin/home'
import type { MeshKey } from '@myelin/identity'

/** How often the file is checked, in case the system does not report a change. */
const lookMs = 10_000

export interface MeshKeyWatchParts {
  readonly path: string
  readonly clock: Clock
  readonly logger: Logger
  /** Takes over the key in the file, which may be the one in use. */
  adopt(key: MeshKey): void
}

/** A file that is gone or cannot be used changes nothing. */
export function watchMeshKey({ path, clock, logger, adopt }: MeshKeyWatchParts): Disposable {
  const mutex = new Mutex()
  let seen = ''
  let timer: Timer | undefined
  let isOver = false
  const read = async () => {
    const state = await fileState(path)
    if (state === seen) return
    seen = state
    const key = await readMeshKey(path)
    if (isOver) key?.[Symbol.dispose]()
    else if (key !== undefined) adopt(key)
  }
  const look = () =>
    void mutex
      .run(read)
      .catch((error) => logger.log('warn', 'mesh-key-refused', { reason: describeError(error) }))
  const plan = () => {
    timer = choreClock(clock).setTimer(lookMs, () => {
      look()
      plan()
    })
  }
  // The file is replaced, not written, so its folder is watched.
  const folder = watchFolder(dirname(path), look)
  plan()
  return {
    [Symbol.dispose]: () => {
      isOver = true
      timer?.cancel()
      folder?.close()
    },
  }
}

/** Undefined if the system has no more watches available. */
function watchFolder(path: string, changed: () => void): FSWatcher | undefined {
  try {
    return watch(path, { persistent: false }, changed).on('error', () => {})
  } catch {
    return undefined
  }
}
