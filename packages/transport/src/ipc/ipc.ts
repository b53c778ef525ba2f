// Unix sockets, and named pipes on Windows, with node:net. They connect agents on one machine and
// are protected by file permissions. unix-server.ts and socket-file.ts have the rules for the
// socket file. On Windows the pipe has the default access list of libuv, with which its user,
// administrators and the system can write.

import type { Socket } from 'node:net'
import { silentLogger } from '@myelin/base'
import { ipcPath } from '../address.ts'
import { addressError, ipcAddress, unnamedAddress } from '../address-text.ts'
import { integerOption } from '../errors.ts'
import type { StreamTransport } from '../ports.ts'
import { type ListenerOptions, listenerBounds } from '../tcp/net-listener.ts'
import { dialSocket, ipcStream, systemPath } from './unix-client.ts'
import { listenUnix } from './unix-server.ts'

/** Options of the transport `ipc`. */
export interface IpcOptions extends ListenerOptions {
  /**
   * The permissions of the socket file. The default is 0600, which allows only this user. Windows
   * ignores them.
   */
  readonly mode?: number
}

/** Makes a transport for /unix/<percent-encoded path>. */
export function ipc(options: IpcOptions = {}): StreamTransport {
  const bounds = listenerBounds(options)
  const mode = integerOption('mode', options.mode ?? 0o600, 0, 0o777)
  const logger = options.logger ?? silentLogger
  const { platform } = process
  return {
    kind: 'stream',
    name: 'ipc',
    handles: (address) => ipcPath(address).ok,
    dial: async (address, options) => await dialSocket(pathOf(address), options),
    listen: async (address, onStream) => {
      const path = systemPath(pathOf(address), platform)
      const name = ipcAddress(pathOf(address))
      const what = `cannot listen on ${address}`
      const onSocket = (socket: Socket) => onStream(ipcStream(socket, name, unnamedAddress))
      const addresses = [name]
      return listenUnix({ path, platform, mode, what, addresses, bounds, logger, onSocket })
    },
  }
}

function pathOf(address: string): string {
  const path = ipcPath(address)
  if (!path.ok) throw addressError(address, path.fault)
  return path.value
}
