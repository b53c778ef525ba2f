// One layer of a network, as the kernels see it.

/** One dense layer: where its matrix and its biases lie in the flat weights. */
export interface Layer {
  readonly inputs: number
  readonly outputs: number
  readonly matrixAt: number
  readonly biasAt: number
}
