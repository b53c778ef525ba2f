// The threshold authority in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'threshold',
    doesNotApply:
      'Its members exchange key shares and signatures of a few kilobytes, and no data of users.',
  },
]
