// TCPCL sessions over sockets, incoming and outgoing.

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { type Clock, describeError, type Logger } from '@myelin/base'
import type { Endpoint } from '../../bundle/endpoint.ts'
import { type LayerStream, TcpclSession } from '../../layers/tcpcl-session.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import { type BundleTlsOptions, namesNode, secureSocket } from './bundle-tls.ts'

export interface ContactParts {
  readonly node: BundleNode
  readonly clock: Clock
  readonly logger: Logger
  /** If it is set, TLS is required, because a session without it proves no identity. */
  readonly tls: BundleTlsOptions | undefined
}

export interface TcpclContact {
  readonly isActive: boolean
  /** The node that is expected there. */
  readonly neighbour: Endpoint | undefined
}

/** Speaks TCPCL over a connected socket until it ends. Resolves to true if bundles could be exchanged. */
export function runTcpcl(
  raw: Socket,
  { isActive, neighbour }: TcpclContact,
  { node, clock, logger, tls }: ContactParts,
): { readonly session: TcpclSession; readonly ended: Promise<boolean> } {
  const { promise: ended, resolve } = Promise.withResolvers<boolean>()
  let contact: Disposable | undefined
  let secured: TLSSocket | undefined
  const stream: LayerStream = {
    write: (bytes) => current().writable && current().write(bytes),
    pause: () => void current().pause(),
    resume: () => void current().resume(),
    end: () => void current().end(),
    destroy: () => void raw.destroy(),
    async secure() {
      if (tls === undefined) throw new Error('a certificate for TLS is missing')
      raw.removeAllListeners('data')
      raw.removeAllListeners('drain')
      secured = await secureSocket(raw, tls, isActive)
      listen(secured)
    },
  }
  const current = () => secured ?? raw
  const session: TcpclSession = new TcpclSession({
    node: node.node,
    isActive,
    clock,
    stream,
    tls: tls === undefined ? 'off' : 'required',
    admits: (name) => {
      if (neighbour !== undefined && name !== neighbour) return false
      const certificate = secured?.getPeerX509Certificate()?.raw
      return tls === undefined || (certificate !== undefined && namesNode(certificate, name))
    },
    take: (bundle, from) => node.take(bundle, from),
    opened: (link) => {
      logger.log('info', 'bundle-contact', { neighbour: link.neighbour, layer: 'tcpcl' })
      contact = node.attach(link)
    },
    closed: (reason) => {
      logger.log('info', 'bundle-contact-ended', { layer: 'tcpcl', reason })
      const wasOpen = contact !== undefined
      contact?.[Symbol.dispose]()
      resolve(wasOpen)
      // The last message is still sent.
      current().destroySoon()
    },
  })
  function listen(socket: Socket): void {
    socket.on('data', (chunk: Uint8Array) => {
      try {
        session.data(chunk)
      } catch (error) {
        // For example, the node has no room for another contact.
        session.ended(describeError(error))
      }
    })
    socket.on('drain', () => session.drained())
    socket.on('error', (error) => session.ended(error.message))
    socket.on('close', () => session.ended())
    socket.on('end', () => session.ended())
  }
  listen(raw)
  return { session, ended }
}
