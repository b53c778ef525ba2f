// Unix sockets, and named pipes on Windows, with node:net. They connect agents on one machine and
// are protected by file permissions. unix-server.ts and socket-file.ts have the rules for the
// socket file. On Windows the pipe has the default access list of libuv, with which its user,
// administrators and the system can write.

import type { Socket } from 'node:net'
import { silentLogger } from '@myelin/base'
import { addressError, ipcAddress, ipcPath, pipePath, unnamedAddress } from '../address.ts'
import { integerOption } from '../errors.ts'
import type { ByteStream, DialOptions, StreamTransport } from '../ports.ts'
import { dialNet } from '../tcp/net-dial.ts'
import { type ListenerOptions, listenerBounds, socketOptions } from '../tcp/net-listener.ts'
import { NetStream } from '../tcp/net-stream.ts'
import { checkUnixPath, listenUnix, shortUnixPath } from './unix-server.ts'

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
    dial: async (address, { signal }: DialOptions = {}) => {
      const path = systemPath(address, platform)
      checkUnixPath(path, path, platform)
      return dialNet({
        what: `cannot dial ${address}`,
        signal,
        open: () => NetStream.connect({ ...socketOptions, path: shortUnixPath(path, platform) }),
        wrap: (socket) => ipcStream(socket, unnamedAddress, ipcAddress(pathOf(address))),
      })
    },
    listen: async (address, onStream) => {
      const path = systemPath(address, platform)
      const name = ipcAddress(pathOf(address))
      const what = `cannot listen on ${address}`
      const onSocket = (socket: Socket) => onStream(ipcStream(socket, name, unnamedAddress))
      const addresses = [name]
      return listenUnix({ path, platform, mode, what, addresses, bounds, logger, onSocket })
    },
  }
}

function ipcStream(socket: Socket, localAddress: string, remoteAddress: string): ByteStream {
  return new NetStream(socket, { transport: 'ipc', localAddress, remoteAddress, canReset: false })
}

function pathOf(address: string): string {
  const path = ipcPath(address)
  if (!path.ok) throw addressError(address, path.fault)
  return path.value
}

function systemPath(address: string, platform: NodeJS.Platform): string {
  const path = pipePath(pathOf(address), platform)
  if (!path.ok) throw addressError(address, path.fault)
  return path.value
}
