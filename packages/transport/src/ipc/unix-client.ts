// Connects to a socket file, or on Windows to its pipe.

import type { Socket } from 'node:net'
import { dirname, relative } from 'node:path'
import { shellWord } from '@myelin/base'
import { addressError, ipcAddress, pipePath, unnamedAddress } from '../address-text.ts'
import { TransportError } from '../errors.ts'
import { unixPathBytesMaxBsd, unixPathBytesMaxLinux } from '../limits.ts'
import type { ByteStream, DialOptions } from '../ports.ts'
import { dialNet } from '../tcp/net-dial.ts'
import { NetStream, socketOptions } from '../tcp/net-stream.ts'

/** Takes an absolute path. */
export async function dialSocket(file: string, { signal }: DialOptions = {}): Promise<ByteStream> {
  const { platform } = process
  const address = ipcAddress(file)
  const path = systemPath(file, platform)
  checkUnixPath(path, path, platform)
  return await dialNet({
    what: `cannot dial ${address}`,
    signal,
    open: () => NetStream.connect({ ...socketOptions, path: shortUnixPath(path, platform) }),
    wrap: (socket) => ipcStream(socket, unnamedAddress, address),
  })
}

export function ipcStream(socket: Socket, localAddress: string, remoteAddress: string): ByteStream {
  return new NetStream(socket, { transport: 'ipc', localAddress, remoteAddress, canReset: false })
}

export function systemPath(file: string, platform: NodeJS.Platform): string {
  const path = pipePath(file, platform)
  if (!path.ok) throw addressError(ipcAddress(file), path.fault)
  return path.value
}

/**
 * Refuses a path that does not fit into `sun_path`, because some systems would cut it and bind
 * elsewhere.
 */
export function checkUnixPath(bound: string, path: string, platform: NodeJS.Platform): void {
  const max = unixPathBytesMax(platform)
  const bytes = Buffer.byteLength(shortUnixPath(bound, platform))
  if (max === undefined || bytes <= max) return
  const problem = `the socket path ${path} is ${bytes - max} bytes too long for this system`
  const hint = `choose a shorter folder, or run this in ${shellWord(dirname(path))}`
  throw new TransportError('TRANSPORT_ADDRESS', `${problem}; ${hint}`, { kind: 'usage' })
}

/**
 * Returns the path for the system. It is relative to the current folder if it would otherwise be
 * too long.
 */
export function shortUnixPath(path: string, platform: NodeJS.Platform): string {
  const max = unixPathBytesMax(platform)
  if (max === undefined || Buffer.byteLength(path) <= max) return path
  const near = relative(process.cwd(), path)
  return Buffer.byteLength(near) <= max ? near : path
}

/** Returns the longest socket path in bytes, or undefined if the system has another limit. */
export function unixPathBytesMax(platform: NodeJS.Platform): number | undefined {
  if (platform === 'win32') return undefined
  return platform === 'linux' || platform === 'android'
    ? unixPathBytesMaxLinux
    : unixPathBytesMaxBsd
}
