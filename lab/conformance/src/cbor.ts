// CBOR (RFC 8949 appendix A): every example decodes to its value, and where the example is the deterministic form, the
// value is encoded to it again.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { hexEncode } from '@myelin/base'
import { CborFloat, CborSimple, CborTag, type CborValue, decodeCbor, encodeCbor } from '@myelin/dtn'
import { all, expectBytes, failed, hex, judge, readJson, type Verdict } from './crypto-vectors.ts'
import type { Suite } from './suite.ts'

const file = 'appendix_a.json'

interface Case {
  readonly hex: string
  readonly roundtrip: boolean
  /** The value, where JSON can say it … */
  readonly decoded?: unknown
  /** … else as the diagnostic notation of §8 has it. */
  readonly diagnostic?: string
}

export const cbor: Suite = {
  name: 'cbor',
  describes: 'CBOR: decode every example of RFC 8949, encode the deterministic ones',
  *run(directory) {
    const path = join(directory, file)
    if (!existsSync(path)) return
    for (const one of readJson<Case[]>(path)) yield judge(file, one.hex, () => check(one))
  },
}

function check(one: Case): Verdict {
  const bytes = hex(one.hex)
  const decoded = decodeCbor(bytes)
  if (!decoded.ok) return failed(`refused: ${decoded.fault}`)
  const { value } = decoded
  const isValue =
    one.diagnostic === undefined
      ? isDeepStrictEqual(asJson(value), one.decoded)
      : diagnose(value) === withoutEncoding(one.diagnostic)
  return all(
    isValue || failed(`decodes to ${diagnose(value)}`),
    !one.roundtrip || expectBytes('encoding', encodeCbor(value), bytes),
  )
}

/** The notation also tells how a value was written: in chunks, or with which length (§8.1). */
function withoutEncoding(diagnostic: string): string {
  return diagnostic
    .replace(/\(_ ([^()]*)\)/g, (_, chunks: string) => chunks.replace(/', h'|", "/g, ''))
    .replace(/([[{])_ /g, '$1')
}

function asJson(value: CborValue): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (value instanceof CborFloat) return value.value
  if (value instanceof Map) {
    return Object.fromEntries([...value].map(([key, item]) => [key, asJson(item)]))
  }
  return Array.isArray(value) ? value.map(asJson) : value
}

/** Diagnostic notation, as far as the examples use it. */
function diagnose(value: CborValue): string {
  if (value instanceof Uint8Array) return `h'${hexEncode(value)}'`
  if (value instanceof CborSimple) return `simple(${value.value})`
  if (value instanceof CborTag) return `${value.tag}(${diagnose(value.value)})`
  if (value instanceof CborFloat)
    return Number.isInteger(value.value) ? value.value.toFixed(1) : String(value.value)
  if (typeof value === 'string') return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(diagnose).join(', ')}]`
  if (value instanceof Map) {
    return `{${[...value].map(([key, item]) => `${diagnose(key)}: ${diagnose(item)}`).join(', ')}}`
  }
  return String(value)
}
