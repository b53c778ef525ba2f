// The dashboard in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    feature: 'dashboard',
    doesNotApply: 'It serves a page to a browser, and sends nothing to other agents.',
  },
]
