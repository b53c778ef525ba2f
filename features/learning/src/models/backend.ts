// The arithmetic below the layers of a model. Layers turn all that takes time into products of matrices, so a
// backend has one function only.
//
// The plain backend is the reference: each number is a sum of 32-bit products in the order of `inner`, rounded
// after each step. So it gives the same bits on every machine, and a training can be repeated exactly.

/** out = a × b, or out += a × b. All matrices are stored row by row, from the beginning of their array. */
export interface Product {
  /** `rows` × `inner` numbers, or `inner` × `rows` if `isTurned`. */
  readonly a: Float32Array
  /** `inner` × `columns` numbers. */
  readonly b: Float32Array
  /** `rows` × `columns` numbers. */
  readonly out: Float32Array
  readonly rows: number
  readonly inner: number
  readonly columns: number
  /** Whether `a` is stored column by column. */
  readonly isTurned?: boolean
  /** Whether the product is added to what is in `out`. */
  readonly adds?: boolean
}

/** What models compute with. */
export interface Backend {
  readonly name: string
  multiply(product: Product): void
}

/** The reference, without WebAssembly. */
export const plainBackend: Backend = { name: 'plain', multiply: multiplyPlainly }

function multiplyPlainly(product: Product): void {
  const { a, b, out, rows, inner, columns, isTurned = false, adds = false } = product
  const [rowStep, innerStep] = isTurned ? [1, rows] : [inner, 1]
  const round = Math.fround
  if (!adds) out.fill(0, 0, rows * columns)
  for (let row = 0; row < rows; row += 1) {
    const to = row * columns
    for (let at = 0; at < inner; at += 1) {
      const factor = a[row * rowStep + at * innerStep]!
      const from = at * columns
      for (let column = 0; column < columns; column += 1)
        out[to + column] = round(out[to + column]! + round(factor * b[from + column]!))
    }
  }
}
