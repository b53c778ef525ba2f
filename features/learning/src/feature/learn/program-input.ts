// What a program writes to the standard input of its training: the values of a round as a line of JSON, or `end`.

import { createInterface } from 'node:readline'
import { isPlainObject } from '@myelin/base'
import { CliError, type Output } from '@myelin/command'
import { parseValues } from '../../own-model/round-values.ts'

export class ProgramInput implements Disposable {
  readonly #output: Output
  readonly #ended = new AbortController()
  readonly #reader = createInterface({ input: process.stdin })
  readonly #lines: AsyncIterator<string> | undefined

  constructor(output: Output, asksValues: boolean) {
    this.#output = output
    this.#reader.on('line', (line) => line === 'end' && this.#ended.abort())
    if (asksValues) this.#lines = this.#reader[Symbol.asyncIterator]()
  }

  get end(): AbortSignal {
    return this.#ended.signal
  }

  async ask(round: number): Promise<object> {
    const question = `the values of round ${round}, as JSON:`
    this.#output.record({ event: 'values-wanted', round }, () => question)
    const line: string = (await this.#lines?.next())?.value ?? ''
    try {
      const values = parseValues(line)
      if (isPlainObject(values)) return values
    } catch {}
    const mend = 'answer with one line, such as {"rate": 0.1}'
    throw new CliError('CLI_INPUT', `the values of round ${round} are no JSON object; ${mend}`)
  }

  [Symbol.dispose](): void {
    this.#reader.close()
  }
}
