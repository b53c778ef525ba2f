// Creates a bundle from the sender's data, with the defaults of RFC 9171 for everything else.

import { type Block, blockTypes, type CrcType, crcTypes, payloadNumber } from './block.ts'
import type { Bundle } from './bundle.ts'
import { type Endpoint, nobody, requireEndpoint } from './endpoint.ts'
import { type Extensions, withExtensions } from './extension-blocks.ts'
import { bundleFlags, type CreationTimestamp } from './primary-block.ts'

/** Options of a new bundle. */
export interface BundleOptions {
  /** Use `nobody` for an anonymous bundle, which cannot be fragmented or cause reports. */
  readonly source: Endpoint
  readonly destination: Endpoint
  /** The endpoint that receives status reports; none by default. */
  readonly reportTo?: Endpoint
  readonly created: CreationTimestamp
  /** How long the bundle is valid after its creation, in ms. */
  readonly lifetimeMs: number
  /** A combination of `bundleFlags`. */
  readonly flags?: number
  /** The checksum of the blocks; CRC-32C by default. */
  readonly crc?: CrcType
  readonly extensions?: Extensions
  /** The payload is not copied. */
  readonly payload: Uint8Array
}

/** Creates a bundle. */
export function createBundle(options: BundleOptions): Bundle {
  const { source, destination, created, lifetimeMs, payload } = options
  // §4.3.1: without an integrity block, the primary block has a checksum.
  const { reportTo = nobody, crc = crcTypes.crc32c, extensions = {} } = options
  for (const endpoint of [source, destination, reportTo]) requireEndpoint(endpoint)
  const flags = (options.flags ?? 0) | (source === nobody ? bundleFlags.wholeOnly : 0)
  const primary = { flags, crc, destination, source, reportTo, created, lifetimeMs }
  const block: Block = {
    type: blockTypes.payload,
    number: payloadNumber,
    flags: 0,
    crc,
    data: payload,
  }
  return withExtensions({ primary, blocks: [block] }, extensions)
}
