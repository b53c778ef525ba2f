// The notice that two nodes exchange when they meet: a summary of the bundles that they have or
// had, and the nodes that they can probably reach. It is sent as a bundle for one hop, so it works
// with every convergence layer. Nodes of other software, which do not know it, drop it.

import { createHash } from 'node:crypto'
import { ByteWriter, err, ok, type Result } from '@myelin/base'
import { CborReader, writeArray, writeByteString, writeUint } from '@myelin/wire/cbor'
import type { Bundle } from '../bundle/bundle.ts'
import { type BundleOptions, createBundle } from '../bundle/create-bundle.ts'
import { type Endpoint, nodeOf, readEndpoint, writeEndpoint } from '../bundle/endpoint.ts'
import { predictabilitiesMax, summaryBundlesMax } from '../limits.ts'
import type { Predictability } from './router.ts'

export interface Notice {
  /** The marks of bundles (`bundleMark`). */
  readonly summary: ReadonlySet<string>
  readonly predictabilities: readonly Predictability[]
}

export type NoticeFault = 'notice_form' | 'notice_version'

const version = 1
/** Notices are not stored. The lifetime only has to tolerate clocks that differ. */
const noticeLifetimeMs = 24 * 3_600_000
const markBytes = 8
/** Predictabilities are sent as fractions of this number. */
const scale = 65_535

/** Identifies a bundle by eight bytes of a hash, as Latin-1 text that can be a key of a set. */
export function bundleMark(id: string): string {
  return createHash('sha256').update(id).digest().toString('latin1', 0, markBytes)
}

export function encodeNotice(
  marks: readonly string[],
  predictabilities: readonly Predictability[],
): Uint8Array {
  const writer = new ByteWriter(marks.length * markBytes + 1024)
  writeArray(writer, 3)
  writeUint(writer, version)
  writeByteString(writer, Buffer.from(marks.slice(-summaryBundlesMax).join(''), 'latin1'))
  const told = predictabilities.slice(0, predictabilitiesMax)
  writeArray(writer, told.length)
  for (const { node, value } of told) {
    writeArray(writer, 2)
    writeEndpoint(writer, node)
    writeUint(writer, Math.round(value * scale))
  }
  return writer.finish()
}

export function decodeNotice(payload: Uint8Array): Result<Notice, NoticeFault> {
  const reader = new CborReader(payload)
  if (reader.array(3) !== 3) return err('notice_form')
  if (reader.uint() !== version) return err('notice_version')
  const marks = Buffer.from(reader.byteString(summaryBundlesMax * markBytes))
  const summary = new Set<string>()
  for (let at = 0; at < marks.length; at += markBytes) {
    summary.add(marks.toString('latin1', at, at + markBytes))
  }
  const predictabilities: Predictability[] = []
  const count = reader.array(predictabilitiesMax)
  for (let i = 0; i < count && reader.fault === undefined; i += 1) {
    const isPair = reader.array(2) === 2
    const node = readEndpoint(reader)
    const value = reader.number(scale) / scale
    if (!isPair || node === undefined || nodeOf(node) !== node) return err('notice_form')
    predictabilities.push({ node, value })
  }
  const isWhole = reader.fault === undefined && reader.remaining === 0
  return isWhole && marks.length % markBytes === 0
    ? ok({ summary, predictabilities })
    : err('notice_form')
}

/** Makes the bundle with a notice for one neighbour. */
export function noticeBundle(
  options: Pick<BundleOptions, 'source' | 'destination' | 'created' | 'payload'>,
): Bundle {
  const extensions = { ageMs: 0, hops: { limit: 1, count: 1 } }
  return createBundle({ ...options, lifetimeMs: noticeLifetimeMs, extensions })
}

/** Returns the endpoint for notices; undefined for a node whose endpoints are numbers. */
export function noticeEndpoint(node: Endpoint): Endpoint | undefined {
  return node.startsWith('dtn://') ? (`${node}notice` as Endpoint) : undefined
}
