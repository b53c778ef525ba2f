// Where the door of an agent listens: a Unix socket in its home, and on Windows a pipe.

import { basename, dirname, join, resolve } from 'node:path'
import { ipcAddress } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'

/** The socket of the door in a home. */
export function doorPath(home: string): string {
  return join(resolve(home), 'door.sock')
}

/** The address of a door's socket, however deep its folder lies. It may hold only in this process. */
export function doorAddress(path: string): string {
  return ipcAddress(socketPath(dirname(path), basename(path)))
}
