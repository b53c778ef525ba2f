// The Web Locks of a home.

import { BrowserError } from '../errors.ts'

/** How long the tab that had the home before may take to end, in ms. */
const lockMsMax = 2000

/** Resolves with the function that frees the lock. */
export function holdLock(name: string, options: LockOptions): Promise<() => void> {
  return new Promise((resolve, reject) => {
    const hold = (): Promise<void> => new Promise((release) => resolve(release))
    navigator.locks.request(name, options, hold).catch(reject)
  })
}

/** Tabs that share their agent take the lock together. An agent that cannot be shared takes it alone. */
export async function lockHome(name: string, mode: LockMode): Promise<() => void> {
  try {
    return await holdLock(`myelin ${name}`, { mode, signal: AbortSignal.timeout(lockMsMax) })
  } catch (cause) {
    const message = `the home "${name}" is open in another tab, and tabs cannot share an agent with groups or vaults, or with Myelin 0.4.0; close that tab, or give this agent another home`
    throw new BrowserError('BROWSER_HOME', message, { cause, kind: 'usage' })
  }
}
