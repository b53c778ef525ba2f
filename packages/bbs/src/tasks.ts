// The operations of BBS, as the thread runs them. Input that the library throws on is invalid, and no error.

import { importOptional } from '@myelin/base/optional'
import { importBbs } from './optional-packages.ts'

export type BbsSuite = 'BLS12-381-SHA-256' | 'BLS12-381-SHAKE-256'

interface Signed {
  readonly ciphersuite: BbsSuite
  readonly publicKey: Uint8Array
  readonly header: Uint8Array
}

interface Whole extends Signed {
  readonly messages: readonly Uint8Array[]
}

interface Presented {
  readonly presentationHeader: Uint8Array
  readonly disclosedMessageIndexes: readonly number[]
}

interface Proved extends Signed, Presented {
  readonly proof: Uint8Array
  readonly disclosedMessages: readonly Uint8Array[]
}

/** The library has no types. */
export type BbsLibrary = {
  generateKeyPair(input: {
    readonly ciphersuite: BbsSuite
    readonly seed: Uint8Array
  }): Promise<{ readonly secretKey: Uint8Array; readonly publicKey: Uint8Array }>
  sign(input: Whole & { readonly secretKey: Uint8Array }): Promise<Uint8Array>
  verifySignature(input: Whole & { readonly signature: Uint8Array }): Promise<boolean>
  deriveProof(input: Whole & Presented & { readonly signature: Uint8Array }): Promise<Uint8Array>
  verifyProof(input: Proved): Promise<boolean>
}

export type BbsTasks = BbsLibrary & { load(input: undefined): Promise<void> }

/** Throws `BASE_PACKAGE` if it is not installed. */
export function loadLibrary(): Promise<BbsLibrary> {
  return importOptional('credentials', importBbs) as Promise<BbsLibrary>
}

export const tasks: BbsTasks = {
  load: async () => void (await loadLibrary()),
  generateKeyPair: async (input) => (await loadLibrary()).generateKeyPair(input),
  sign: async (input) => (await loadLibrary()).sign(input),
  verifySignature: async (input) => (await loadLibrary()).verifySignature(input).catch(() => false),
  deriveProof: async (input) => (await loadLibrary()).deriveProof(input),
  verifyProof: async (input) => (await loadLibrary()).verifyProof(input).catch(() => false),
}
