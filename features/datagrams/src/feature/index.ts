// Datagrams as a feature. The fabric has `agent.udp`, and loads the code at its first use. It also closes the sockets,
// after the features, because sessions through holes may share them. The settings `udp` are those of the transport.

import type { Feature } from '@myelin/feature'

export const datagrams: Feature = {
  name: 'datagrams',
  attach: ({ fabric }) => {
    fabric.useDatagrams(
      async (parts, self) => new (await import('../datagrams.ts')).Datagrams(parts, self),
    )
    return {}
  },
}
