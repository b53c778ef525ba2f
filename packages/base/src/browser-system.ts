// What `@myelin/base/system` is in a browser: system.ts without files.

import type { NodeFfi } from './node-ffi.ts'

export { memoryStore } from './memory-store.ts'
export { systemClock, systemRandom, timeoutSignal } from './system-clock.ts'

/** Browsers have no functions of the system. */
export function loadNodeFfi(): NodeFfi | undefined {
  return undefined
}

/** `myelin/base/system` publishes it, so no bundle for a page could import that without it. */
export function fileStore(): never {
  throw new TypeError('browsers have no files; use memoryStore, or a Store of your own')
}
