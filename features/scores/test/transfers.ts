// Proofs of scores in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'scores',
    doesNotApply:
      'Its calls are plain requests of at most 36 kB, and a proof takes minutes to compute.',
  },
]
