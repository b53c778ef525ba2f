// Verifies quotes, in which a TPM reports the software that its machine has started (TPM 2.0
// Library, Part 2, §10.12.8 TPMS_ATTEST and §10.12.1 TPMS_QUOTE_INFO). Pure. A quote comes from an
// untrusted machine, so every fault is returned as a value.
//
// A quote only proves something with an attestation key that was obtained while the machine was
// trusted. Such a key is restricted, so it only signs what its TPM itself has created.

import { createHash, createPublicKey, verify } from 'node:crypto'
import { ByteReader, equalBytes, err, ok, type Result } from '@myelin/base'
import { pcrsMax, quoteBytesMax } from '../limits.ts'

/** A register of a TPM: the SHA-256 over everything that was measured into it. */
export interface PcrValue {
  readonly index: number
  /** 32 bytes. */
  readonly value: Uint8Array
}

/** A signed report of a TPM. */
export interface Quote {
  /** The signed TPMS_ATTEST. */
  readonly attest: Uint8Array
  readonly signature: Uint8Array
  /** In the order of their indices. */
  readonly pcrs: readonly PcrValue[]
}

/** What a quote is checked against. */
export interface QuoteExpectations {
  /** The SPKI of the attestation key, which is ECDSA P-256 with SHA-256. */
  readonly publicKey: Uint8Array
  /** The random bytes that the verifier has created for this quote. */
  readonly nonce: Uint8Array
  /** Registers that must have these values. Others are only reported. */
  readonly pcrs?: readonly PcrValue[]
}

/** The content of a valid quote. */
export interface QuotedState {
  readonly pcrs: readonly PcrValue[]
  /** How long the TPM has been powered in its life, in ms. */
  readonly clockMs: bigint
  /**
   * Changes at every start of the machine. For keys like this, the TPM adds a secret number to
   * these three values, so that they do not identify machines (Part 1, §36.7). So you can only
   * compare them.
   */
  readonly resetCount: number
  readonly restartCount: number
  readonly firmwareVersion: bigint
}

/** Why a quote is not valid. */
export type QuoteFault =
  | 'quote_bounds'
  | 'quote_signature'
  /** It is not the TPMS_ATTEST of a quote, or has the wrong length. */
  | 'quote_malformed'
  | 'quote_nonce'
  /** It is about other registers than those that are shown, or about another hash. */
  | 'quote_selection'
  | 'quote_digest'
  /** A register has another value than expected, or is not in the quote. */
  | 'quote_pcr'

/** TPM_GENERATED_VALUE: ff 'TCG'. */
const magic = 0xff544347
const quoteType = 0x8018
const sha256Algorithm = 0x000b
const digestBytes = 32

/** Verifies a quote. */
export function verifyQuote(
  quote: Quote,
  expected: QuoteExpectations,
): Result<QuotedState, QuoteFault> {
  const { attest, signature, pcrs } = quote
  if (attest.length > quoteBytesMax || signature.length > quoteBytesMax || pcrs.length > pcrsMax)
    return err('quote_bounds')
  if (!isSigned(quote, expected.publicKey)) return err('quote_signature')
  const parsed = parseAttest(attest)
  if (parsed === undefined) return err('quote_malformed')
  if (!equalBytes(parsed.nonce, expected.nonce)) return err('quote_nonce')
  const { selected, clockMs, resetCount, restartCount, firmwareVersion } = parsed
  if (selected === undefined || selected.join() !== pcrs.map(({ index }) => index).join())
    return err('quote_selection')
  const hash = createHash('sha256')
  for (const { value } of pcrs) {
    if (value.length !== digestBytes) return err('quote_digest')
    hash.update(value)
  }
  if (!equalBytes(new Uint8Array(hash.digest()), parsed.digest)) return err('quote_digest')
  const isAsExpected = (expected.pcrs ?? []).every(({ index, value }) =>
    pcrs.some((pcr) => pcr.index === index && equalBytes(pcr.value, value)),
  )
  if (!isAsExpected) return err('quote_pcr')
  return ok({ pcrs, clockMs, resetCount, restartCount, firmwareVersion })
}

function isSigned({ attest, signature }: Quote, publicKey: Uint8Array): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey), type: 'spki', format: 'der' })
    if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1') return false
    return verify('sha256', attest, key, signature)
  } catch {
    return false
  }
}

interface Attest {
  readonly nonce: Uint8Array
  readonly clockMs: bigint
  readonly resetCount: number
  readonly restartCount: number
  readonly firmwareVersion: bigint
  /** Undefined for registers of another hash, or of several. */
  readonly selected: readonly number[] | undefined
  readonly digest: Uint8Array
}

/**
 * The reader returns zeros after the end and remembers it, so checking `isComplete` once is enough.
 */
export function parseAttest(bytes: Uint8Array): Attest | undefined {
  const reader = new ByteReader(bytes)
  if (reader.u32() !== magic || reader.u16() !== quoteType) return undefined
  reader.bytes16(quoteBytesMax) // qualifiedSigner
  const nonce = reader.bytes16(quoteBytesMax)
  const clockMs = reader.u64()
  const resetCount = reader.u32()
  const restartCount = reader.u32()
  reader.u8() // safe
  const firmwareVersion = reader.u64()
  const selected = readSelection(reader)
  const digest = reader.bytes16(quoteBytesMax)
  if (!reader.isComplete) return undefined
  return { nonce, clockMs, resetCount, restartCount, firmwareVersion, selected, digest }
}

/**
 * TPML_PCR_SELECTION with one bank: one bit for each register, beginning with the lowest bit of the
 * first byte.
 */
function readSelection(reader: ByteReader): readonly number[] | undefined {
  const banks = reader.u32()
  const algorithm = reader.u16()
  const bitmap = reader.take(reader.u8())
  if (banks !== 1 || algorithm !== sha256Algorithm) return undefined
  return Array.from({ length: 8 * bitmap.length }, (_, i) => i).filter(
    (i) => ((bitmap[i >> 3] as number) & (1 << (i & 7))) !== 0,
  )
}
