// The coded rows of a site, dealt into parts by chance, so that a step can read any part of a table of any
// size. Rows gather in a buffer. A full one is sorted by part and written to a file that has no name.

import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CodedRows } from '../schema.ts'

const bufferNumbers = 2 ** 22
/** A slice has at most so many rows. */
export const sliceRows = 512

export class RowStore implements Disposable {
  readonly #stride: number
  readonly #parts: number
  #buffer: Float32Array
  #partOf: Uint16Array
  #count = 0
  /** For each run in the file: the row at which each part begins, and the end. */
  readonly #runs: Float64Array[] = []
  #file: { readonly descriptor: number; readonly folder: string } | undefined
  #sorted: Float32Array | undefined

  constructor(stride: number, parts: number, bufferRows = Math.ceil(bufferNumbers / stride)) {
    this.#stride = stride
    this.#parts = parts
    this.#buffer = new Float32Array(bufferRows * stride)
    this.#partOf = new Uint16Array(bufferRows)
  }

  add(part: number, row: Float32Array): void {
    if (this.#count === this.#partOf.length) this.#write(this.#sort())
    this.#buffer.set(row, this.#count * this.#stride)
    this.#partOf[this.#count++] = part
  }

  /** Call it after the last row. A table that fits the buffer needs no file. */
  finish(): void {
    const sorted = this.#sort()
    if (this.#file !== undefined) this.#write(sorted)
    this.#buffer = this.#file === undefined ? sorted : new Float32Array(sliceRows * this.#stride)
    this.#partOf = new Uint16Array()
    this.#sorted = undefined
  }

  /** A slice is valid until the next one is asked for. */
  *slices(part: number): Generator<CodedRows> {
    const stride = this.#stride
    for (const starts of this.#runs)
      for (let row = starts[part]!, end = starts[part + 1]!; row < end; row += sliceRows) {
        const count = Math.min(sliceRows, end - row)
        const from = this.#file === undefined ? row * stride : 0
        const codes = this.#buffer.subarray(from, from + count * stride)
        if (this.#file) readSync(this.#file.descriptor, codes, { position: 4 * row * stride })
        yield { codes, count, stride }
      }
  }

  [Symbol.dispose](): void {
    if (this.#file === undefined) return
    closeSync(this.#file.descriptor)
    rmSync(this.#file.folder, { recursive: true, force: true })
    this.#file = undefined
    this.#runs.length = 0
  }

  #sort(): Float32Array {
    const [stride, count] = [this.#stride, this.#count]
    const next = new Float64Array(this.#parts + 1)
    for (let row = 0; row < count; row += 1) next[this.#partOf[row]! + 1]! += 1
    for (let part = 1; part < next.length; part += 1) next[part]! += next[part - 1]!
    const before = this.#runs.at(-1)?.at(-1) ?? 0
    this.#runs.push(next.map((start) => before + start))
    this.#sorted ??= new Float32Array(count * stride)
    const [sorted, buffer] = [this.#sorted, this.#buffer]
    for (let row = 0; row < count; row += 1) {
      const to = next[this.#partOf[row]!]!++ * stride
      for (let at = 0; at < stride; at += 1) sorted[to + at] = buffer[row * stride + at]!
    }
    this.#count = 0
    return sorted.subarray(0, count * stride)
  }

  #write(rows: Float32Array): void {
    if (this.#file === undefined) {
      const folder = mkdtempSync(join(tmpdir(), 'myelin-rows-'))
      this.#file = { descriptor: openSync(join(folder, 'rows'), 'wx+', 0o600), folder }
      // So a killed process leaves no rows behind. Windows cannot delete an open file.
      if (process.platform !== 'win32') rmSync(folder, { recursive: true })
    }
    writeFileSync(this.#file.descriptor, rows)
  }
}
