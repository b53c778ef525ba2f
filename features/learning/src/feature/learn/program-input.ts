// What a program writes to the standard input of its training: the answer to a question as a line of JSON, or `end`.

import { createInterface } from 'node:readline'
import { isPlainObject } from '@myelin/base'
import { CliError, type Output } from '@myelin/command'
import { parseValues } from '../../own-model/round-values.ts'

export class ProgramInput implements Disposable {
  readonly #output: Output
  readonly #ended = new AbortController()
  readonly #reader = createInterface({ input: process.stdin })
  readonly #lines: AsyncIterator<string> | undefined

  constructor(output: Output, asks: boolean) {
    this.#output = output
    this.#reader.on('line', (line) => line === 'end' && this.#ended.abort())
    if (asks) this.#lines = this.#reader[Symbol.asyncIterator]()
  }

  get end(): AbortSignal {
    return this.#ended.signal
  }

  /** `first` is what has to be done before the answer. */
  async ask(question: object, what: string, first?: string): Promise<object> {
    this.#output.record(
      question,
      () => `${what}${first ? `: ${first}, and answer {}` : ', as JSON:'}`,
    )
    const line: string = (await this.#lines?.next())?.value ?? ''
    try {
      const values = parseValues(line)
      if (isPlainObject(values)) return values
    } catch {}
    if (first !== undefined)
      throw new CliError(
        'CLI_INPUT',
        `${what} have not come; the training needs its own aggregation`,
      )
    const mend = 'answer with one line, such as {"rate": 0.1}'
    throw new CliError('CLI_INPUT', `${what} are no JSON object; ${mend}`)
  }

  [Symbol.dispose](): void {
    this.#reader.close()
  }
}
