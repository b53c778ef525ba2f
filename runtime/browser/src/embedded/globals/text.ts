// UTF-8 (WHATWG Encoding §8.1) and base64 (WHATWG HTML §8.3). Without a JIT, the engine's own functions
// for URIs are much faster than a loop.

/** `String.fromCharCode` takes its bytes as arguments. */
const chunkBytes = 8192
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
/** As much as can begin a character, or else one byte. What is not whole of it becomes one U+FFFD. */
const sequence =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]?|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{0,2}|[\x80-\xff]/g

export class TextEncoder {
  encode(text = ''): Uint8Array {
    const latin1 = unescape(encodeURIComponent(text.toWellFormed()))
    const bytes = new Uint8Array(latin1.length)
    for (let at = 0; at < bytes.length; at += 1) bytes[at] = latin1.charCodeAt(at)
    return bytes
  }

  encodeInto(text: string, target: Uint8Array): { read: number; written: number } {
    const bytes = this.encode(text)
    let written = Math.min(bytes.length, target.length)
    while (((bytes[written] ?? 0) & 0xc0) === 0x80) written -= 1
    const taken = bytes.subarray(0, written)
    target.set(taken)
    return {
      read: written === bytes.length ? text.length : strict(latin1Of(taken)).length,
      written,
    }
  }
}

export class TextDecoder {
  readonly fatal: boolean
  readonly ignoreBOM: boolean
  /** Names in the certificates of a group's members can be UTF-16. */
  readonly #isWide: boolean

  constructor(label = 'utf-8', { fatal = false, ignoreBOM = false } = {}) {
    this.#isWide = label === 'utf-16be'
    if (!/^utf-?8$/i.test(label) && !(this.#isWide && fatal))
      throw new RangeError('this TextDecoder knows only UTF-8')
    this.fatal = fatal
    this.ignoreBOM = ignoreBOM
  }

  decode(input: ArrayBuffer | ArrayBufferView = new ArrayBuffer(0)): string {
    const bytes = ArrayBuffer.isView(input)
      ? new Uint8Array(input.buffer, input.byteOffset, input.byteLength)
      : new Uint8Array(input)
    const latin1 = latin1Of(bytes)
    if (!this.fatal) return this.#withoutMark(latin1.replace(sequence, lenient))
    try {
      return this.#withoutMark(this.#isWide ? wide(latin1) : strict(latin1))
    } catch {
      throw new TypeError('the bytes are no valid text')
    }
  }

  #withoutMark(text: string): string {
    return !this.ignoreBOM && text.startsWith('\ufeff') ? text.slice(1) : text
  }
}

export function btoa(latin1: string): string {
  if (/[\u0100-\uffff]/.test(latin1)) throw new TypeError('the text is not Latin-1')
  return latin1.replace(/.{1,3}/gs, (group) => {
    const bits = (group.charCodeAt(0) << 16) | (group.charCodeAt(1) << 8) | group.charCodeAt(2)
    const digits = [18, 12, 6, 0].map((shift) => alphabet[(bits >> shift) & 63]).join('')
    return digits.slice(0, group.length + 1).padEnd(4, '=')
  })
}

export function atob(base64: string): string {
  const compact = base64.replace(/[\t\n\f\r ]/g, '')
  const digits = compact.length % 4 === 0 ? compact.replace(/={1,2}$/, '') : compact
  if (digits.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(digits))
    throw new TypeError('the text is not base64')
  return digits.replace(/.{2,4}/g, (group) => {
    const bits = [...group.padEnd(4, 'A')].reduce(
      (all, one) => (all << 6) | alphabet.indexOf(one),
      0,
    )
    return String.fromCharCode(bits >> 16, (bits >> 8) & 255, bits & 255).slice(0, group.length - 1)
  })
}

function latin1Of(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length; at += chunkBytes)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + chunkBytes))
  return text
}

function strict(latin1: string): string {
  return /[\x80-\xff]/.test(latin1) ? decodeURIComponent(escape(latin1)) : latin1
}

function wide(latin1: string): string {
  const unitOf = (pair: string) =>
    String.fromCharCode(pair.charCodeAt(0) * 256 + pair.charCodeAt(1))
  const text = latin1.replace(/../gs, unitOf)
  if (latin1.length % 2 === 1 || !text.isWellFormed()) throw new TypeError('not UTF-16')
  return text
}

function lenient(latin1: string): string {
  try {
    return strict(latin1)
  } catch {
    return '\ufffd'
  }
}
