// Finds the id and the kind of a message that is too long to be kept, wherever they stand in it. Pure.

import { idLengthMax } from '../limits.ts'
import { type Fields, keepDigits } from './messages.ts'

const [quote, comma, backslash] = [0x22, 0x2c, 0x5c]
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d]
/** JSON can spend six bytes on a character. */
const memberBytesMax = 8 * idLengthMax
const wanted = ['jsonrpc', 'id', 'method']

export class Envelope {
  /** The wanted members of the outermost object that have ended. One that is too long is null. */
  readonly fields: Fields = {}
  /** The start of the member in progress, without the spaces around its parts. */
  readonly #member = Buffer.alloc(memberBytesMax)
  #memberBytes = 0
  #depth = 0
  #place: 'outside' | 'text' | 'escape' | 'end' = 'outside'

  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && this.#place !== 'end'; at += 1) {
      const byte = chunk[at] as number
      if (this.#place === 'escape') this.#place = 'text'
      else if (this.#place === 'text')
        this.#place = byte === quote ? 'outside' : byte === backslash ? 'escape' : 'text'
      else if (byte <= 0x20 || !this.#isWithinMember(byte)) continue
      if (this.#memberBytes < memberBytesMax) this.#member[this.#memberBytes++] = byte
    }
  }

  /** Takes a byte outside of texts. */
  #isWithinMember(byte: number): boolean {
    if (this.#depth === 0) {
      if (byte === openObject) this.#depth = 1
      else this.#place = 'end'
      return false
    }
    if (this.#depth === 1 && (byte === comma || byte === closeObject)) {
      this.#endMember()
      if (byte === closeObject) this.#place = 'end'
      return false
    }
    if (byte === quote) this.#place = 'text'
    else if (byte === openList || byte === openObject) this.#depth += 1
    else if (byte === closeList || byte === closeObject) this.#depth -= 1
    return true
  }

  #endMember(): void {
    const text = this.#member.toString('utf8', 0, this.#memberBytes)
    const isWhole = this.#memberBytes < memberBytesMax
    this.#memberBytes = 0
    const [, key = '""', value = ''] = /^("[\w\\]{2,42}"):(.*)$/s.exec(text) ?? []
    try {
      const name = JSON.parse(key)
      if (wanted.includes(name)) this.fields[name] = isWhole ? JSON.parse(value, keepDigits) : null
    } catch {
      // What is not JSON names no call.
    }
  }
}
