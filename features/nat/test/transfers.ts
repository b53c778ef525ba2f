// NAT traversal in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'nat',
    doesNotApply: 'It only moves a session to another path, and the session stays if that fails.',
  },
]
