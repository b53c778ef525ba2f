// A file of settings that people write, changed one value at a time. After each change the text is
// parsed again and compared with what it should hold, so a mistake in editing is never written.

import { isDeepStrictEqual } from 'node:util'
import { CliError } from '@myelin/command'

/** Names in tables and places in lists. */
export type SettingPath = readonly (string | number)[]

/** A file format. Its changes leave all other text as it is. No text has a byte order mark. */
export interface Syntax {
  /** Throws `CLI_INPUT` for a text that is not of this format. */
  read(text: string): unknown
  /** Creates the tables on the way. The place after the end of a list adds to it. */
  set(text: string, path: SettingPath, value: unknown): string
  remove(text: string, path: SettingPath): string
}

type Holder = Record<string | number, unknown>

export class SettingsDocument {
  readonly #syntax: Syntax
  readonly #mark: string
  #text: string
  #data: unknown

  constructor(syntax: Syntax, text: string) {
    this.#syntax = syntax
    this.#mark = text.startsWith('\ufeff') ? '\ufeff' : ''
    this.#text = text.slice(this.#mark.length)
    this.#data = this.#read(this.#text)
    if (!isTable(this.#data)) throw new CliError('CLI_INPUT', 'it does not hold an object')
  }

  get text(): string {
    return this.#mark + this.#text
  }

  get(path: SettingPath): unknown {
    return valueAt(this.#data, path)
  }

  /** Empty if there is no list. */
  list(path: SettingPath): readonly unknown[] {
    const value = this.get(path)
    return Array.isArray(value) ? value : []
  }

  set(path: SettingPath, value: unknown): void {
    if (isDeepStrictEqual(this.get(path), value)) return
    const expected = structuredClone(this.#data)
    let holder = expected as Holder
    for (const [i, name] of path.slice(0, -1).entries()) {
      const isList = typeof path[i + 1] === 'number'
      if (holder[name] === undefined) holder[name] = isList ? [] : {}
      if (isList ? !Array.isArray(holder[name]) : !isTable(holder[name])) {
        const kind = isList ? 'a list' : 'an object'
        throw new CliError('CLI_INPUT', `${path.slice(0, i + 1).join('.')} is not ${kind} there`)
      }
      holder = holder[name] as Holder
    }
    holder[path.at(-1) ?? ''] = value
    this.#take(this.#syntax.set(this.#text, path, value), path, expected)
  }

  append(path: SettingPath, element: unknown): void {
    this.set([...path, this.list(path).length], element)
  }

  remove(path: SettingPath): void {
    if (this.get(path) === undefined) return
    const expected = structuredClone(this.#data)
    const holder = valueAt(expected, path.slice(0, -1)) as Holder
    const name = path.at(-1) ?? ''
    if (Array.isArray(holder)) holder.splice(Number(name), 1)
    else delete holder[name]
    this.#take(this.#syntax.remove(this.#text, path), path, expected)
  }

  /** Removes the tables and lists on a path that are empty, unless they were there `before`. */
  prune(path: SettingPath, before: SettingsDocument): void {
    for (let length = path.length; length > 0; length -= 1) {
      const place = path.slice(0, length)
      if (isEmpty(this.get(place)) && before.get(place) === undefined) this.remove(place)
    }
  }

  #take(text: string, path: SettingPath, expected: unknown): void {
    const refusal = `${path.join('.')} cannot be changed without changing something else`
    let data: unknown
    try {
      data = this.#read(text)
    } catch (cause) {
      throw new CliError('CLI_INPUT', refusal, { cause })
    }
    // In TOML, a table without a header goes with its last key.
    for (let length = path.length - 1; length > 0; length -= 1) {
      const above = path.slice(0, length)
      if (valueAt(data, above) === undefined && isEmpty(valueAt(expected, above)))
        delete (valueAt(expected, above.slice(0, -1)) as Holder)[above.at(-1) ?? '']
    }
    if (!isDeepStrictEqual(data, expected)) throw new CliError('CLI_INPUT', refusal)
    this.#text = text
    this.#data = data
  }

  /** The clone has ordinary objects, whatever the parser makes. */
  #read(text: string): unknown {
    return structuredClone(this.#syntax.read(text))
  }
}

export function valueAt(data: unknown, path: SettingPath): unknown {
  let value = data
  for (const name of path) {
    const holds = typeof name === 'number' ? Array.isArray(value) : isTable(value)
    value = holds ? (value as Holder)[name] : undefined
  }
  return value
}

export function isTable(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]'
}

export function isEmpty(value: unknown): boolean {
  return (isTable(value) || Array.isArray(value)) && Object.keys(value).length === 0
}

/** The value that has `value` at `path`. */
export function nested(path: SettingPath, value: unknown): unknown {
  return path.reduceRight<unknown>(
    (inner, name) => (typeof name === 'number' ? [inner] : { [name]: inner }),
    value,
  )
}

/** The line end of a text's first line. */
export function lineEndOf(text: string): string {
  return /\r\n|\n|\r/.exec(text)?.[0] ?? '\n'
}

export function splice(text: string, [start, end]: readonly [number, number], put = ''): string {
  return text.slice(0, start) + put + text.slice(end)
}
