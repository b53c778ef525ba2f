// The network of a member, as its sessions show it. What a member announces proves nothing.

import { proxyOfUnknownCaller } from '@myelin/base'
import { isNearAddress } from '@myelin/fabric'
import { networkOf } from '@myelin/guard'
import type { Session } from '@myelin/session'

/** Undefined for a member on this machine or behind other agents. Behind an unnamed web server, it is that server's. */
export function peerNetworkOf(
  sessions: readonly Pick<Session, 'remoteAddress'>[],
): string | undefined {
  const address = sessions
    .map(({ remoteAddress }) => proxyOfUnknownCaller(remoteAddress) ?? remoteAddress)
    .map((one) => one.replace(/^\/libp2p(?=\/)/, ''))
    .find((one) => /^\/ip[46]\//.test(one) && !one.includes('/p2p-circuit') && !isNearAddress(one))
  return address && networkOf(address)
}
