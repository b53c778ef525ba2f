// A server on a socket file. It checks the path, keeps the file private until it listens, and
// removes it at the end.

import type { Server, Socket } from 'node:net'
import type { Logger } from '@myelin/base'
import type { Listener } from '../ports.ts'
import { type ListenerBounds, openServer, serverListener } from '../tcp/net-listener.ts'
import { socketOptions } from '../tcp/net-stream.ts'
import { PrivateFolder, publishSocket } from './socket-file.ts'
import { checkUnixPath, shortUnixPath } from './unix-client.ts'

export interface ListenUnix {
  /** The system's name: an absolute path, or the name of a Windows pipe. */
  readonly path: string
  readonly platform: NodeJS.Platform
  /** The permissions of the socket file. */
  readonly mode: number
  /** The attempt, for error messages: `cannot listen on /unix/…`. */
  readonly what: string
  /** The addresses that the listener reports. */
  readonly addresses: readonly string[]
  readonly bounds: ListenerBounds
  readonly logger: Logger
  onSocket(socket: Socket): void
}

export async function listenUnix(options: ListenUnix): Promise<Listener> {
  const { path, platform, mode, what, addresses, bounds, logger, onSocket } = options
  const open = (bindPath: string): Promise<Server> => {
    const listen = { path: shortUnixPath(bindPath, platform) }
    return openServer({ what, socketOptions, listen, bounds, logger, onSocket })
  }
  checkUnixPath(path, path, platform)
  if (platform === 'win32') return serverListener(await open(path), () => addresses)
  checkUnixPath(PrivateFolder.longestPathBeside(path), path, platform)
  await using folder = await PrivateFolder.beside(path, what)
  const server = await open(folder.socketPath)
  try {
    return serverListener(
      server,
      () => addresses,
      await publishSocket({ folder, path, mode, what }),
    )
  } catch (error) {
    server.close()
    throw error
  }
}
