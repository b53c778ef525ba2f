// Replaces a relayed connection with a direct one (DCUtR). libp2p's own version closes the relayed
// connection as soon as there is a direct one, and loses what is in progress in it. This version
// keeps it open until its sessions have moved.

import type { Connection } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'
import { libp2pModules } from './optional-packages.ts'
import { sessionProtocol } from './session-stream.ts'

const { dcutr } = libp2pModules().dcutr

type Components = Parameters<ReturnType<typeof dcutr>>[0]

export function patientDcutr() {
  return (components: Components): unknown => {
    const { peerStore, connectionManager, addressManager, transportManager, logger } = components
    const registrar = patientRegistrar(components.registrar)
    const parts = { peerStore, connectionManager, addressManager, transportManager, logger }
    return dcutr()({ ...parts, registrar })
  }
}

/** Hands out connections whose `close` waits. */
function patientRegistrar(registrar: Registrar): Registrar {
  const patient: Pick<Registrar, 'register' | 'unregister' | 'handle' | 'unhandle'> = {
    register: (protocol, topology) =>
      registrar.register(protocol, {
        ...topology,
        onConnect: (peer, connection) => topology.onConnect?.(peer, closingLate(connection)),
      }),
    unregister: (id) => registrar.unregister(id),
    handle: (protocol, handler, options) =>
      registrar.handle(
        protocol,
        (stream, connection) => handler(stream, closingLate(connection)),
        options,
      ),
    unhandle: (protocol) => registrar.unhandle(protocol),
  }
  return patient as Registrar
}

/**
 * The same connection, except that `close` waits in the background until its sessions have ended.
 */
export function closingLate(connection: Connection): Connection {
  const close = async () => void closeWhenLeft(connection).catch(() => {})
  return new Proxy(connection, {
    get: (target, name) => {
      if (name === 'close') return close
      const value = Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

async function closeWhenLeft(connection: Connection): Promise<void> {
  const sessions = connection.streams.filter(({ protocol }) => protocol === sessionProtocol)
  await Promise.all(
    sessions.map(
      (stream) =>
        new Promise((resolve) => stream.addEventListener('close', resolve, { once: true })),
    ),
  )
  if (connection.status === 'open') await connection.close()
}
