// Lets one agent at a time run on a home. Peers would take two for one, and each would get only some
// of the messages.

import { join, resolve } from 'node:path'
import { NodeError } from '@myelin/feature'
import { lockDatabase, tryLock } from '@myelin/storage'
import { homeDatabaseName } from './home-database.ts'

/**
 * The lock is held until it is disposed or the process ends. On a read-only disk there is none.
 * Throws `NODE_DAEMON_RUNS`.
 */
export function claimHome(home: string): Disposable | undefined {
  const folder = resolve(home)
  const { lock, isBusy } = tryLock(join(folder, homeDatabaseName), { take: lockDatabase })
  if (!isBusy) return lock
  const message = `an agent is already running in ${folder}; stop it, use another home, or start it with control: true and call attachAgent({ home })`
  throw new NodeError('NODE_DAEMON_RUNS', message, { kind: 'usage' })
}
