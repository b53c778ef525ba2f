// Prints the output of a command. Results go to the standard output and all other lines to the
// standard error, so that a pipe carries only results. With `--json`, a result is one document.

import { cutText, fitTable, type TableOptions } from './table.ts'

/** After this time without output, in ms, people wonder whether the command still works. */
const wonderMs = 1500

/** Width to assume if a terminal does not report one. */
const columnsByDefault = 80

export interface OutputStream {
  write(content: string | Uint8Array): unknown
  once?(event: 'drain', listener: () => void): unknown
  readonly writableNeedDrain?: boolean
  readonly isTTY?: boolean | undefined
  /** The width of the terminal. */
  readonly columns?: number | undefined
  readonly rows?: number | undefined
}

export interface OutputOptions {
  readonly stdout: OutputStream
  readonly stderr: OutputStream
  readonly isJson: boolean
  /** COLUMNS, NO_COLOR and TERM control what a terminal shows. */
  readonly environment?: Readonly<Record<string, string | undefined>>
}

export class Output {
  readonly isJson: boolean
  readonly #environment: Readonly<Record<string, string | undefined>>
  readonly #stdout: OutputStream
  readonly #stderr: OutputStream
  #progressLength = 0
  #hasRecords = false

  constructor({ stdout, stderr, isJson, environment = {} }: OutputOptions) {
    this.#environment = environment
    this.#stdout = stdout
    this.#stderr = stderr
    this.isJson = isJson
  }

  /** True if a person reads the results. */
  get isTerminal(): boolean {
    return this.#stdout.isTTY === true
  }

  /** The width of the terminal in which a person reads the results, or undefined if a program reads them. */
  get columns(): number | undefined {
    if (!this.isTerminal) return undefined
    const wished = Number(this.#environment.COLUMNS)
    if (Number.isInteger(wished) && wished > 0) return wished
    return this.#stdout.columns || columnsByDefault
  }

  /** True if the results may have colours (no-color.org). */
  get isColoured(): boolean {
    const { NO_COLOR, TERM } = this.#environment
    return this.isTerminal && !NO_COLOR && TERM !== 'dumb'
  }

  /** Formats rows, with their titles first, as lines that fit the terminal. */
  table(rows: readonly (readonly string[])[], options?: TableOptions): string[] {
    return fitTable(rows, this.columns, options)
  }

  /** Where a log of the run goes. */
  get logStream(): OutputStream {
    return this.#stderr
  }

  /** Prints the result of a command: the document with `--json`, otherwise the lines. */
  result(document: unknown, lines: () => Iterable<string>): void {
    this.#clearProgress()
    if (this.isJson) {
      // Whoever reads lines of JSON has to be able to read the error behind them.
      this.#stdout.write(`${JSON.stringify(document, jsonValue, this.#hasRecords ? 0 : 2)}\n`)
      return
    }
    const text = [...lines()].join('\n')
    this.#stdout.write(`${text}\n`)
  }

  /** Prints one of several results: one JSON value per line with `--json`. */
  record(value: unknown, line: () => string): void {
    this.#clearProgress()
    this.#hasRecords = true
    this.#stdout.write(`${this.isJson ? JSON.stringify(value, jsonValue) : line()}\n`)
  }

  /** Writes bytes unchanged to a pipe. A terminal gets `line` instead. */
  bytes(content: Uint8Array, line: () => string): void {
    this.#clearProgress()
    this.#stdout.write(this.#stdout.isTTY === true ? `${line()}\n` : content)
  }

  /** Writes text as it is, without a line break. */
  text(content: string): void {
    this.#clearProgress()
    this.#stdout.write(content)
  }

  /** Writes a piece of a long text, and resolves when its reader has caught up. */
  async piece(content: string): Promise<void> {
    this.text(content)
    if (this.#stdout.writableNeedDrain !== true) return
    await new Promise<void>((resolve) => this.#stdout.once?.('drain', resolve))
  }

  /** Prints a line about the run, for people. */
  note(text: string): void {
    this.#clearProgress()
    this.#stderr.write(`${text}\n`)
  }

  /** Says what the command is waiting for, after a moment. */
  async waiting<Value>(work: Promise<Value>, text: string): Promise<Value> {
    const timer = setTimeout(() => {
      if (!this.isJson) this.note(text)
    }, wonderMs)
    try {
      return await work
    } finally {
      clearTimeout(timer)
    }
  }

  /** Prints a line that the next one replaces. Only a terminal shows it. */
  progress(text: string): void {
    if (this.#stderr.isTTY !== true) return
    const line = cutText(text, (this.#stderr.columns || columnsByDefault) - 2)
    this.#stderr.write(`\r${line.padEnd(this.#progressLength)}`)
    this.#progressLength = line.length
  }

  #clearProgress(): void {
    if (this.#progressLength === 0) return
    this.#stderr.write(`\r${' '.repeat(this.#progressLength)}\r`)
    this.#progressLength = 0
  }
}

/** Maximum length of a sentence about an error. It ends with a command to copy, which may name a dozen packages. */
const sentenceLengthMax = 4096

/** Returns a reason in full, on one line. */
export function printableReason(text: string): string {
  return printable(text, sentenceLengthMax)
}

/** Returns text from others on one line, without control characters that a terminal would obey. */
export function printable(text: string, lengthMax = 200): string {
  const short = text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
  return short.replace(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what must not reach a terminal.
    /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function jsonValue(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value
}

/** For text within SVG or HTML. */
export function escapeMarkup(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)
}
