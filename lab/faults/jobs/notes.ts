// The log of an actor. A killed process loses nothing that it has written.

import { appendFileSync, closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { linesFile } from '../outage/scene.ts'
import { type Fact, type Note, nowMs } from './scene.ts'

export class Notes implements Disposable {
  readonly #file: number
  #offset = 0

  constructor(folder: string, name: string) {
    this.#file = openSync(linesFile(folder, name), 'a+')
  }

  /** A kill can cut a line that crosses a page, so each begins on a line of its own. */
  add(fact: Fact): void {
    appendFileSync(this.#file, `\n${JSON.stringify({ ...fact, atMs: nowMs() })};\n`)
  }

  /** Those that were added since the last call, by any process. */
  news(): readonly Note[] {
    const bytes = Buffer.allocUnsafe(fstatSync(this.#file).size - this.#offset)
    const read = bytes.subarray(0, readSync(this.#file, bytes, { position: this.#offset }))
    const whole = read.subarray(0, read.lastIndexOf('\n') + 1)
    this.#offset += whole.length
    const lines = whole.toString().split('\n')
    return lines.filter((line) => line.endsWith('};')).map((line) => JSON.parse(line.slice(0, -1)))
  }

  [Symbol.dispose](): void {
    closeSync(this.#file)
  }
}
