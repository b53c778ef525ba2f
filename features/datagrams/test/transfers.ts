// Datagrams in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  { feature: 'datagrams', doesNotApply: 'A link may drop them, and nothing waits for them.' },
]
