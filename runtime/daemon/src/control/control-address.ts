// The address of the control endpoint of a home.

import { ipcAddress } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'
import { controlPath } from './socket-path.ts'

/** The multiaddr of the socket on which the daemon of `home` listens. */
export function controlAddress(home: string): string {
  return ipcAddress(controlPath(home))
}

/** The same socket by an address that is short enough, which may hold only in this process. */
export function nearControlAddress(home: string): string {
  return ipcAddress(socketPath(home, 'control.sock'))
}
