// What the owner of the data and its helpers have to agree on.

import type { StageOptions } from 'myelin/learning'

/** Layers 1 and 2 are computed by helpers, the others by the owner of the data. */
export const shape = [784, 64, 64, 32, 10]

export const rates: StageOptions = { learningRate: 0.1, parts: 4 }
