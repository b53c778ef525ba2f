// The owner's side of a forwarded port. It connects each caller to the one target.

import { once } from 'node:events'
import { connect } from 'node:net'
import { ShareError } from './errors.ts'
import { type Link, pipeLink, socketOptions, splice } from './link.ts'
import { writeLine } from './protocol.ts'
import type { Service } from './service.ts'

export interface PortTarget {
  readonly host: string
  readonly port: number
  /** True if the owner has named no host. A server may then listen on ::1 alone. */
  readonly isAnyLoopback?: boolean | undefined
}

export function portService({ host, port, isAnyLoopback }: PortTarget): Service {
  return {
    async serve({ link }) {
      const reach = (host: string) => reachTarget({ host, port }, link.signal)
      const target = await reach(host)
        .catch((error: unknown) => {
          if (!isAnyLoopback || Object(error).code !== 'ECONNREFUSED') throw error
          return reach('::1').catch(() => Promise.reject(error))
        })
        .catch((cause: unknown) => {
          const message = `the target of the share takes no connection (${Object(cause).code})`
          throw new ShareError('SHARE_FAILED', message, cause)
        })
      await writeLine(link, {}).catch((error: unknown) => {
        target.abort()
        throw error
      })
      await splice(link, target)
    },
  }
}

async function reachTarget(target: PortTarget, signal: AbortSignal): Promise<Link> {
  const socket = connect({ ...target, ...socketOptions })
  const link = pipeLink(socket, socket)
  try {
    await once(socket, 'connect', { signal })
    return link
  } catch (error) {
    socket.destroy()
    throw error
  }
}
