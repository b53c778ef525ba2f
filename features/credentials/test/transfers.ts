// Anonymous visits in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'credentials',
    doesNotApply: 'A visit is a session over an onion route, which the row onion covers.',
  },
]
