// The text of HTX 1.1 leaves choices open, and each program has made others. A profile is one set of them.
// Both ends need the same one.

import { emptyBytes, utf8Encode } from '@myelin/base'
import { hkdf } from '@myelin/crypto'
import { type FrameLayout, frameLayouts } from './frame-layouts.ts'

export type HtxProfileName = 'myelin' | 'spec' | 'nirbarin' | 'blank902' | 'aivillage'

export interface HtxProfile {
  readonly layout: FrameLayout
  /** The hash of the Noise handshake. */
  readonly hash: 'SHA256' | 'BLAKE2s'
  /** Otherwise the inner keys come from the outer connection alone, and any proxy that ends it can read. */
  readonly usesNoiseKeys: boolean
  /** Whether type and stream are authenticated with the content. */
  readonly provesHead: boolean
  nonceSalt(key: Uint8Array): Uint8Array
  nextKey(key: Uint8Array, transcript: Uint8Array): Uint8Array
}

const nonceBytes = 12
const keyBytes = 32
const next = utf8Encode('next')

const spec: HtxProfile = {
  layout: frameLayouts.spec,
  hash: 'SHA256',
  usesNoiseKeys: false,
  provesHead: true,
  nonceSalt: (key) => hkdf('sha256', key, utf8Encode('ns'), emptyBytes, nonceBytes),
  // The text asks for 64 bytes, of which a key is the first half. HKDF gives the same for 32.
  nextKey: (key, transcript) => hkdf('sha256', key, next, transcript, keyBytes),
}

export const htxProfiles: Readonly<Record<HtxProfileName, HtxProfile>> = {
  myelin: { ...spec, usesNoiseKeys: true },
  spec,
  nirbarin: { ...spec, layout: frameLayouts.nirbarin },
  blank902: {
    ...spec,
    layout: frameLayouts.blank902,
    provesHead: false,
    nonceSalt: (key) =>
      hkdf('sha256', key, emptyBytes, utf8Encode('betanet-htx-nonce-salt'), nonceBytes),
    nextKey: (key, transcript) => hkdf('sha256', key, transcript, next, keyBytes),
  },
  aivillage: { ...spec, layout: frameLayouts.aivillage, hash: 'BLAKE2s', usesNoiseKeys: true },
}
