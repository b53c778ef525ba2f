// Listens on all addresses in the configuration.

import { TransportError } from '@myelin/transport'

export interface OwnListeners {
  readonly addresses: readonly string[]
  listen(address: string): Promise<void>
}

/** Throws at the first address that fails, because peers would call it in vain. */
export async function listenOnAll({ addresses, listen }: OwnListeners): Promise<void> {
  // Datagrams can share a port that QUIC has bound, but not the other way round.
  const isPlain = (address: string) => address.includes('/udp/') && !address.includes('/quic-v1')
  const inOrder = [...addresses.filter((one) => !isPlain(one)), ...addresses.filter(isPlain)]
  for (const address of inOrder) {
    try {
      await listen(address)
    } catch (cause) {
      if (!isMissingHere(cause)) throw cause
      const message = `${cause.message}; start the agent when that network is up, listen on all addresses with /ip4/0.0.0.0, or take the address out of listen`
      throw new TransportError(cause.code, message, { cause: cause.cause, kind: cause.kind })
    }
  }
}

/** The system does not have this address or family. */
function isMissingHere(error: unknown): error is TransportError {
  if (!(error instanceof TransportError)) return false
  const { code } = (error.cause ?? {}) as NodeJS.ErrnoException
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT'
}
