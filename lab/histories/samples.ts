// Keys and values of all kinds, by name, with what the guides promise for each.

import { crc32 } from 'node:zlib'
import type { SeededRandom } from '@myelin/testkit'
import { weighted } from './steps.ts'

/** `either`: a store may refuse it. If it takes it, it has to give it back unchanged. */
export type Fate = 'taken' | 'refused' | 'either'

export interface Sample<Value> {
  readonly fate: Fate
  /** How often it is drawn. The default is 1; what costs much time has less. */
  readonly weight?: number
  make(mark: number): Value
}

export type Samples<Value> = Readonly<Record<string, Sample<Value>>>

export const taken = <Value>(value: Value): Sample<Value> => ({ fate: 'taken', make: () => value })
export const either = <Value>(value: Value): Sample<Value> => ({ ...taken(value), fate: 'either' })
export const refused = <Value>(value: Value): Sample<Value> => ({
  ...taken(value),
  fate: 'refused',
})

/** Neighbours are those that a store could confuse, and histories draw them together. */
export const texts: Samples<string> = {
  plain: taken('a'),
  below: taken('a/b'),
  dotted: taken('a.b'),
  dotAtEnd: taken('a.'),
  star: taken('a.*'),
  arrow: taken('a.>'),
  dots: taken('..'),
  escaped: taken('a%2Eb=2E'),
  upper: taken('A'),
  spaces: taken(' a b\t'),
  lines: taken('a\r\nb'),
  zero: taken('a\0'),
  marked: either('\ufeffa'),
  longMarked: either(`\ufeff${'a'.repeat(220)}`),
  long: taken('a'.repeat(220)),
  proto: taken('__proto__'),
  inherited: taken('constructor'),
  composed: taken('caf\u00e9'),
  decomposed: taken('cafe\u0301'),
  scripts: taken('ключ/鍵/مفتاح'),
  last: taken('\uffff'),
  emoji: taken('\u{1f600}'),
  half: either('\ud83d'),
  otherHalf: either('\ud83e'),
  replacement: taken('\ufffd'),
  longHalf: either(`${'a'.repeat(220)}\ud83d`),
  longReplacement: taken(`${'a'.repeat(220)}\ufffd`),
  empty: either(''),
}

export function drawSample(random: SeededRandom, samples: Samples<unknown>): string {
  const weights = Object.entries(samples).map(([name, { weight = 1 }]) => [name, weight] as const)
  return weighted(random, Object.fromEntries(weights))
}

export function drawNeighbours(
  random: SeededRandom,
  samples: Samples<unknown>,
  count: number,
): string[] {
  const names = Object.keys(samples)
  const first = random.between(0, names.length - 1)
  return Array.from({ length: count }, (_, i) => names[(first + i) % names.length] as string)
}

export function sampleOf<Value>(samples: Samples<Value>, name: string, mark = 0) {
  const { fate, make } = samples[name] as Sample<Value>
  return { fate, value: make(mark) }
}

export function worstOf(...fates: readonly Fate[]): Fate {
  return fates.includes('refused') ? 'refused' : fates.includes('either') ? 'either' : 'taken'
}

/** Bytes that tell which step has made them. */
export function bytesOf(length: number, mark: number): Uint8Array {
  const bytes = new Uint8Array(length).fill(0xf0 + (mark % 16))
  bytes.set([mark % 256, 0].slice(0, length))
  return bytes
}

/** A short text that is equal for equal values, and tells types, -0 and lone surrogates apart. */
export function fingerprint(value: unknown): string {
  const whole = spell(value)
  return whole.length <= 60 ? whole : `${whole.slice(0, 24)}…${whole.length}:${crc32(whole)}`
}

function spell(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? '-0' : String(value)
  if (value instanceof Uint8Array) return `bytes(${value.length}:${crc32(value)})`
  if (Array.isArray(value)) return `[${Array.from(value, spell)}]`
  const fields = Object.entries(value).map(([name, field]) => `${spell(name)}:${spell(field)}`)
  return `${Object.prototype.toString.call(value).slice(8, -1)}{${fields}}`
}

/** Changes a value in place, as a caller may do with what is its own. */
export function scribble(value: unknown): void {
  if (value instanceof Uint8Array) value.fill(0x55)
  else if (typeof value === 'object' && value !== null) {
    for (const field of Object.values(value).slice(0, 8)) scribble(field)
    if (Array.isArray(value)) value.push('scribbled')
    else Object.assign(value, { scribbled: true })
  }
}
