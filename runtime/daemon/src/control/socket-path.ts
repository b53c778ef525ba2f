/**
 * Where the control endpoint of an agent is, for programs that connect to it themselves and load
 * nothing else.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { controlSocket } from '@myelin/daemon/control/socket-path'
 *
 * console.log(controlSocket('.myelin'))
 * ```
 */
import { join, resolve } from 'node:path'
import { socketPath } from '@myelin/transport/socket-path'

export { userFolder } from '@myelin/home'

/** The socket file in a home. */
export function controlPath(home: string): string {
  return join(resolve(home), 'control.sock')
}

/**
 * What `net.connect` takes to reach it: the file, by a short name of this process if its path
 * is too long, or on Windows the pipe with its name.
 */
export function controlSocket(home: string, platform: NodeJS.Platform = process.platform): string {
  if (platform === 'win32') return `\\\\.\\pipe\\${controlPath(home)}`
  return socketPath(home, 'control.sock', platform)
}
