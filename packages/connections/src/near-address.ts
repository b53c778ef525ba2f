// Recognises addresses that lead to the machine that dials them or to its local link: loopback,
// file system sockets, link-local networks and the metadata services of clouds. A peer that claims
// such an address could make this agent call services that trust this machine.

import { NetworkList } from '@myelin/guard'

const nearNetworks = new NetworkList({
  allow: [
    // RFC 6890 §2.2.2 and §2.2.3: this host, loopback, link-local.
    '0.0.0.0/8',
    '127.0.0.0/8',
    '169.254.0.0/16',
    '::/128',
    '::1/128',
    'fe80::/10',
    // Metadata services that are not link-local: Alibaba Cloud, Azure, AWS over IPv6.
    '100.100.100.200/32',
    '168.63.129.16/32',
    'fd00:ec2::254/128',
  ],
  deny: [],
})

/**
 * RFC 6761 §6.3, and the name of Google's metadata service. For other names, the resolved address
 * is checked.
 */
const nearName = /^(?:.*\.)?(?:localhost|metadata\.google\.internal)\.?$/i

/** Memory addresses do not count, because they reach only agents of this process. */
export function isNearAddress(multiaddr: string): boolean {
  const address = multiaddr.replace(/^\/libp2p(?=\/)/, '')
  const [, kind = '', host = ''] = address.split('/', 3)
  switch (kind) {
    case 'unix':
    case 'shm':
      return true
    case 'ip4':
    case 'ip6':
      return nearNetworks.admits(address)
    case 'dns':
    case 'dns4':
    case 'dns6':
    case 'dnsaddr':
      return nearName.test(host)
    default:
      return false
  }
}
