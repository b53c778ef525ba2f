// Tells whether other peers can reach this node directly, from what they report (identify) and what
// they have tried (AutoNAT).

import type { AddressManager } from '@libp2p/interface-internal'
import { libp2pModules } from './optional-packages.ts'

const { isPrivate } = libp2pModules().utils

/** How this node is reachable from outside. */
export interface NatStatus {
  /**
   * `open`: peers have reached the node from outside. `nat`: peers see the node under an address
   * that none of them has reached. `unknown`: no peer has reported an address yet.
   */
  readonly natType: 'open' | 'nat' | 'unknown'
  /** The public address of the node, if one is known. */
  readonly publicAddress: string | undefined
  /** Whether other peers need a relay to reach this node. */
  readonly requiresRelay: boolean
}

export interface AddressView {
  natStatus(): NatStatus
}

/** A component for libp2p that reads its address manager. */
export function addressView(components: { readonly addressManager: AddressManager }): AddressView {
  return {
    natStatus: () => {
      const { addressManager } = components
      const known = addressManager
        .getAddressesWithMetadata()
        .filter(({ multiaddr }) => !multiaddr.toString().includes('/p2p-circuit'))
        .filter(({ multiaddr }) => !isPrivate(multiaddr))
      const open = known.find(({ verified }) => verified)
      const seen = open ?? known[0]
      return {
        natType: open ? 'open' : seen ? 'nat' : 'unknown',
        publicAddress: seen?.multiaddr.toString(),
        requiresRelay: open === undefined && seen !== undefined,
      }
    },
  }
}
