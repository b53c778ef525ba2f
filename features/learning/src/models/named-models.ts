// Networks for digits that a training can choose by name.

import { digitClasses, digitSide } from '../limits.ts'

/**
 * Networks for pictures of digits, by name. `convolution` has the layers of LeCun et al. 1989, "Backpropagation Applied
 * to Handwritten Zip Code Recognition", but with max-pooling and ReLU.
 */
export const models = {
  convolution: [
    `picture:1:${digitSide}`,
    'convolution:8:5 relu max-pooling:2',
    'convolution:16:5 relu max-pooling:2',
    `flatten dense:${digitClasses}`,
  ].join(' '),
} as const
