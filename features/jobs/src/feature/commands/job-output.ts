// Parts and results in the output of commands. A pipe gets texts and bytes exactly, and other values as lines of JSON.

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { type Output, payloadLine, printable, showValue } from '@myelin/command'
import { exactNumber } from '@myelin/wire/values'
import type { JobStatus } from '../../backend.ts'

/** The result of `myelin work` for an output that is too large for one. */
export interface OutputInParts {
  readonly outputBytes: number
  readonly outputSha256: string
}

export function isInParts(result: unknown): result is OutputInParts {
  const { outputBytes, outputSha256 } = Object(result)
  return typeof outputBytes === 'number' && typeof outputSha256 === 'string'
}

/** What a pipe or a command gets for a value. */
export function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value
  if (value === null) return new Uint8Array(0)
  return utf8Encode(typeof value === 'string' ? value : `${jsonOf(value)}\n`)
}

/** Text if it is one, so that readers in every language get strings for the usual output. */
export function textOrBytes(bytes: Uint8Array): string | Uint8Array {
  const text = bytes.includes(0) ? undefined : utf8Decode(bytes)
  return text ?? new Uint8Array(bytes)
}

/** As it stands in JSON documents. */
export function shown(value: unknown): { readonly value: unknown; readonly encoding: string } {
  const { payload, encoding } = showValue(value)
  return { value: payload, encoding }
}

/** Keeps line breaks and tabs, and shows all other control characters. */
export function forTerminal(text: string): string {
  return text.replace(/\r\n/g, '\n').replace(/[^\n\t]+/g, (piece) => printable(piece, piece.length))
}

/** Writes values one after the other, and remembers what it has written. */
export class ValueWriter {
  readonly #output: Output
  #hash = createHash('sha256')
  #isInLine = false

  constructor(output: Output) {
    this.#output = output
  }

  write(value: unknown): void {
    const bytes = bytesOf(value)
    if (bytes.length === 0) return
    if (typeof value !== 'string' && !(value instanceof Uint8Array)) this.endLine()
    this.#hash.update(bytes)
    this.#isInLine = bytes.at(-1) !== 10
    if (!this.#output.isTerminal) this.#output.bytes(bytes, () => '')
    else this.#output.text(forTerminal(utf8Decode(bytes) ?? payloadLine(showValue(bytes))))
  }

  /** Whether the result says nothing that the parts have not said. */
  hasWritten(result: unknown): boolean {
    const digest = isInParts(result)
      ? result.outputSha256
      : createHash('sha256').update(bytesOf(result)).digest('hex')
    return result === null || digest === this.#hash.copy().digest('hex')
  }

  endLine(): void {
    if (this.#isInLine) this.#output.text('\n')
    this.#isInLine = false
  }

  /** The next value is the first again. */
  restart(): void {
    this.endLine()
    this.#hash = createHash('sha256')
  }
}

/** A slow reader of the output holds the command up, instead of filling its memory. */
export async function roomForOutput(signal: AbortSignal): Promise<void> {
  if (process.stdout.writableNeedDrain)
    await once(process.stdout, 'drain', { signal }).catch(() => {})
}

function jsonOf(value: unknown): string {
  return JSON.stringify(showValue(value).payload, (_name, item: unknown) =>
    typeof item === 'bigint' ? exactNumber(item) : item,
  )
}

/** `attempts` limits only failures, so it stands beside those when other attempts did not count. */
export function attemptText({ attempt, attempts, failures }: JobStatus, of: string): string {
  return attempt > failures + 1
    ? `${attempt} (${failures}${of}${attempts} failed)`
    : `${attempt}${of}${attempts}`
}
