// Where the door of an agent listens: a Unix socket in its home, and on Windows a pipe.

import { basename, dirname, join, resolve } from 'node:path'
import { ipcAddress } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'

/** The socket of the door in a home. */
export function doorPath(home: string): string {
  return join(resolve(home), 'door.sock')
}

/** The path of a door's socket for the system, however deep its folder lies. It may hold only in this process. */
export function doorSocket(path: string): string {
  return socketPath(dirname(path), basename(path))
}

export function doorAddress(path: string): string {
  return ipcAddress(doorSocket(path))
}
