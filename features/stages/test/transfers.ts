// The list of stages in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'stages',
    doesNotApply: 'It asks each stage one short question, and lists those that answer too late.',
  },
]
