// V8's function `gc`, without a flag on the command line.

import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { Veto } from './veto.ts'

type Collect = (options?: {
  readonly type?: 'major' | 'minor'
  readonly execution?: 'sync'
}) => void

let found: { readonly collect: Collect | undefined } | undefined

/** While it is raised, this thread forces no collection. */
export const collectionVeto: Veto = new Veto()

/**
 * Returns undefined if the runtime does not hand it out, and while an agent of this thread has
 * `limits.tuneGarbageCollection` off. No other code gets to see it.
 */
export function garbageCollector(): Collect | undefined {
  if (collectionVeto.isRaised) return undefined
  found ??= { collect: (globalThis.gc as Collect | undefined) ?? expose() }
  return found.collect
}

function expose(): Collect | undefined {
  try {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc') as Collect
    setFlagsFromString('--no-expose-gc')
    return collect
  } catch {
    return undefined
  }
}
