// The key of a home's door. The socket can be handed to a program alone, as to a container, so a command
// shows this key to prove that it can read the home.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hexEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'

const keyBytes = 32

/** Creates the key if the home has none, or if a crash has cut it short. */
export function doorKey(home: string): string {
  const path = join(home, 'door.key')
  const stored = existsSync(path) ? readFileSync(path, 'utf8') : ''
  if (stored.length === 2 * keyBytes) return stored
  const key = hexEncode(systemRandom.fill(new Uint8Array(keyBytes)))
  writeFileSync(path, key, { mode: 0o600 })
  return key
}
