// Products of matrices by jax-js (https://github.com/ekzhang/jax-js), which also computes on graphics cards in web pages.
// Its sums have another order, so a training cannot be repeated bit for bit.

import type { Backend } from './backend.ts'

/** An array of jax-js. It is used up by the function that it is given to. */
interface JaxArray {
  dataSync(): ArrayLike<number>
}

/** What the backend needs of the package `@jax-js/jax`. Its functions take only arrays of its own class. */
export interface JaxModule {
  readonly numpy: {
    array(values: Float32Array<ArrayBuffer>, options: { readonly shape: number[] }): JaxArray
    matmul(a: never, b: never): JaxArray
    transpose(matrix: never): JaxArray
  }
}

/**
 * Computes with jax-js, on the device that you have chosen with its `init` and `defaultDevice`. Import the package
 * `@jax-js/jax` and pass it.
 */
export function jaxBackend({ numpy }: JaxModule): Backend {
  const matrixOf = (values: Float32Array, rows: number, columns: number) =>
    numpy.array(values.slice(0, rows * columns), { shape: [rows, columns] }) as never
  return {
    name: 'jax',
    multiply({ a, b, out, rows, inner, columns, isTurned = false, adds = false }) {
      const left = isTurned ? numpy.transpose(matrixOf(a, inner, rows)) : matrixOf(a, rows, inner)
      const product = numpy.matmul(left as never, matrixOf(b, inner, columns)).dataSync()
      if (adds) for (let at = 0; at < product.length; at += 1) out[at]! += product[at]!
      else out.set(product)
    },
  }
}
