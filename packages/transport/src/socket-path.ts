// The address of a Unix socket holds about 100 bytes, and a home may lie deeper. Its sockets stay in
// the home, under its permissions, and are reached by a short name of the folder that belongs to
// this process alone: an open descriptor on Linux, and elsewhere a link in a new folder of mode 0700.

import { existsSync, mkdtempSync, openSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** The longest path that every system takes, in bytes, less the longest name of a socket in a home. */
const folderBytesMax = 103 - '/control.sock'.length

/** Short names last as long as the process, because a listener removes its socket by that name. */
const shortNames = new Map<string, string>()

/** A path to the socket `name` in a folder that this process can bind or connect to. */
export function socketPath(
  folder: string,
  name: string,
  platform: NodeJS.Platform = process.platform,
): string {
  const whole = resolve(folder)
  const isShort = platform === 'win32' || Buffer.byteLength(whole) <= folderBytesMax
  const identity = isShort ? undefined : identityOf(whole)
  if (identity === undefined) return join(whole, name)
  const known = shortNames.get(identity)
  const isValid = known !== undefined && identityOf(known) === identity
  const short = isValid ? known : shortNameOf(whole, platform)
  shortNames.set(identity, short)
  return join(short, name)
}

/** Undefined if the folder cannot be reached. A home that was replaced is another folder. */
function identityOf(folder: string): string | undefined {
  try {
    const { dev, ino } = statSync(folder, { bigint: true })
    return `${dev} ${ino}`
  } catch {
    return undefined
  }
}

function shortNameOf(folder: string, platform: NodeJS.Platform): string {
  if (platform === 'linux' && existsSync('/proc/self/fd'))
    return `/proc/self/fd/${openSync(folder, 'r')}`
  // TMPDIR may be too deep itself.
  const own = mkdtempSync('/tmp/myelin-')
  process.once('exit', () => rmSync(own, { recursive: true, force: true }))
  symlinkSync(folder, join(own, 'home'))
  return join(own, 'home')
}
