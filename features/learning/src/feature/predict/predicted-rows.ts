// Prints rows with their predictions as they come, as CSV or as one JSON array.

import { type Output, printable } from '@myelin/command'
import { type Cell, csvLine } from '@myelin/tables'
import type { PredictedBatch } from '../../tables/use/predict.ts'

/** Prints nothing before the first batch, so that a table that is refused at once leaves no output. */
export class RowPrinter {
  readonly #output: Output
  readonly #columns: readonly string[]
  #hasBegun = false

  /** `columns` are those of the table, the prediction, and the probabilities if there are any. */
  constructor(output: Output, columns: readonly string[]) {
    this.#output = output
    this.#columns = columns
  }

  /** Resolves when the reader of the output has caught up. */
  async print({ rows, texts, predictions }: PredictedBatch): Promise<void> {
    const parts: string[] = []
    for (const [row, cells] of rows.entries()) {
      const { prediction, probabilities = [] } = predictions[row]!
      const written = texts?.[row]
      const own = written ? cells.map((cell, at) => cellToWrite(cell, written[at])) : cells
      parts.push(this.#start(), this.#line([...own, prediction, ...probabilities]))
    }
    await this.#output.piece(parts.join(''))
  }

  end(): void {
    const start = this.#hasBegun ? '' : this.#start()
    this.#output.text(this.#output.isJson ? `${start}\n]\n` : start)
  }

  /** What stands before the next row. */
  #start(): string {
    const { isJson } = this.#output
    if (this.#hasBegun) return isJson ? ',' : ''
    this.#hasBegun = true
    return isJson ? '[' : this.#line(this.#columns)
  }

  #line(cells: readonly Cell[]): string {
    if (this.#output.isJson) {
      const fields = this.#columns.map((column, at) => [column, cells[at]])
      return `\n  ${JSON.stringify(Object.fromEntries(fields))}`
    }
    const line = csvLine(cells)
    return `${this.#output.isTerminal ? printable(line, line.length) : line}\n`
  }
}

/** A cell stays as it was written, except that the numbers that the model reads get a decimal point and no groups. */
function cellToWrite(cell: Cell, text: string | undefined): Cell {
  if (typeof cell !== 'number') return text ?? cell
  return Number(text) === cell ? (text ?? cell) : cell
}
