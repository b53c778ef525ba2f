// Reports what happens to the sessions with peers, to listeners and in the log.

import type { Logger } from '@myelin/base'
import { isFipsMode, isP256Static } from '@myelin/crypto'
import { containedFault, type SecurityLog } from '@myelin/guard'
import type { Link } from './links.ts'
import type { PeerEvent, PeerInfo, Traffic } from './peer-info.ts'

type PeerListener = (event: PeerEvent) => void

export class PeerEvents {
  readonly #logger: Logger
  readonly #securityLog: SecurityLog
  readonly #listeners = new Set<PeerListener>()

  constructor(logger: Logger, securityLog: SecurityLog) {
    this.#securityLog = securityLog
    this.#logger = logger
  }

  watch(listener: PeerListener): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  tell(event: PeerEvent): void {
    this.#log(event)
    for (const listener of this.#listeners) {
      try {
        listener(event)
      } catch (error) {
        this.#securityLog.record(containedFault('listener', error))
      }
    }
  }

  #log(event: PeerEvent): void {
    const logger = this.#logger
    switch (event.kind) {
      case 'connecting':
        logger.log('debug', 'peer-connecting', { agent: event.agent })
        return
      case 'dial-failed': {
        const { agent, address, reason } = event
        logger.log('debug', 'dial-failed', { agent, address, reason })
        return
      }
      case 'connected': {
        const { agent, name, direction, transport, security } = event.peer
        const handshakeMs = Math.round(event.handshakeMs * 100) / 100
        const facts = { agent, name, direction, transport, security, handshakeMs }
        logger.log('info', 'peer-connected', facts)
        return
      }
      case 'disconnected': {
        const { agent, code, reason } = event
        logger.log('info', 'peer-disconnected', { agent, code, reason })
        return
      }
      case 'reconnecting': {
        const { agent, attempt, retryMs, code, reason } = event
        if (event.wasConnected) logger.log('info', 'peer-lost', { agent, attempt, retryMs })
        else logger.log('warn', 'peer-unreachable', { agent, attempt, retryMs, code, reason })
        return
      }
      case 'given-up': {
        const { agent, attempt, code, reason } = event
        logger.log('error', 'peer-given-up', { agent, attempt, code, reason })
        return
      }
      case 'unhealthy': {
        const { agent, fault, roundTripMs } = event
        logger.log('warn', 'peer-unhealthy', { agent, fault, roundTripMs })
        return
      }
      case 'circuit-open':
        logger.log('warn', 'circuit-open', { agent: event.agent, forMs: event.forMs })
        return
      case 'circuit-closed':
        logger.log('info', 'circuit-closed', { agent: event.agent })
    }
  }
}

export function infoOf({ session }: Pick<Link, 'session'>): PeerInfo {
  const { peer, roles, capabilities, expiresMs, transport, remoteAddress, agreement, stats } =
    session
  const curve = isFipsMode() || isP256Static(peer.staticKey) ? ' (P-256)' : ''
  const pattern = session.isResumed ? `resumed (${session.pattern})` : session.pattern
  return {
    agent: peer.agent,
    name: peer.name,
    roles,
    capabilities,
    expiresMs,
    transport,
    remoteAddress,
    direction: session.isInitiator ? 'out' : 'in',
    security: `${pattern} ${agreement.suite} ${agreement.compression}${curve}`,
    messageBytesMax: session.peerMessageBytesMax || undefined,
    stats,
  }
}

export function addTraffic(a: Traffic, b: Traffic): Traffic {
  return {
    messagesSent: a.messagesSent + b.messagesSent,
    messagesReceived: a.messagesReceived + b.messagesReceived,
    bytesSent: a.bytesSent + b.bytesSent,
    bytesReceived: a.bytesReceived + b.bytesReceived,
  }
}
