// Forwards TCP connections: the owner's side connects to its one target, and the other listens on loopback.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { ShareError } from './errors.ts'
import { type Link, pipeLink, splice } from './link.ts'
import { writeLine } from './protocol.ts'
import type { Service } from './service.ts'

export interface PortTarget {
  readonly host: string
  readonly port: number
}

export interface Forwarding {
  readonly port: number
  /** Ends the listener and its connections. */
  readonly signal: AbortSignal
  open(): Promise<Link>
  failed(error: unknown): void
}

const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true }

export function portService({ host, port }: PortTarget): Service {
  return {
    async serve({ link }) {
      const socket = connect({ host, port, ...socketOptions })
      const target = pipeLink(socket, socket)
      try {
        await once(socket, 'connect', { signal: link.signal })
        await writeLine(link, {})
      } catch (cause) {
        socket.destroy()
        const message = `the target of the share takes no connection (${Object(cause).code})`
        throw new ShareError('SHARE_FAILED', message, cause)
      }
      await splice(link, target)
    },
  }
}

/** Resolves with the port when it listens. */
export async function forwardPort({ port, signal, open, failed }: Forwarding): Promise<number> {
  const links = new Set<Link>()
  const server = createServer(socketOptions, async (socket) => {
    const local = pipeLink(socket, socket)
    links.add(local)
    try {
      await splice(local, await open())
    } catch (error) {
      local.abort()
      failed(error)
    }
    links.delete(local)
  })
  signal.addEventListener('abort', () => {
    for (const link of links) link.abort()
  })
  try {
    await once(server.listen({ host: '127.0.0.1', port, signal }), 'listening', { signal })
  } catch (cause) {
    const message = `cannot listen on port ${port} (${Object(cause).code}); choose another with --port`
    throw new ShareError('SHARE_INPUT', message, cause)
  }
  server.on('error', failed)
  return (server.address() as AddressInfo).port
}
