// Trust bundles: a signed document with the trusted roots, the distrusted issuers and a generation
// number. An agent accepts a new bundle if a root that it trusts has signed it and its generation
// is higher. So roots can change without a new installation, and an issuer whose key was stolen is
// refused everywhere before its certificate expires.
//
//   { "payload": "<base64url of JSON>", "signatures": [{ "key": "<SHA-256 of the SPKI>", "signature": "…" }] }
//
// The signature covers `myelin trust bundle 1`, a zero byte and the payload's bytes.
//
// After a root is distrusted, "earlier" holds the last bundle that it has signed, the oldest first. So
// an agent that was away gets from the root that it knows to the present one.

import {
  base64urlDecode,
  base64urlEncode,
  concatBytes,
  err,
  hexEncode,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { anyText, count, listOf } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { publicKeyFrom, type SigningKey } from '@myelin/identity'
import { type Certificate, decodeCertificate, isSelfIssued } from '@myelin/identity/x509'
import { bundleDistrustedMax, bundleRootsMax, bundleTextMax } from '../limits.ts'

/** A decoded trust bundle. */
export interface TrustBundle {
  /** Rises with each change. */
  readonly generation: number
  /** When the bundle was signed, as Unix time in ms. */
  readonly issuedMs: number
  readonly roots: readonly Certificate[]
  /** The keys of issuers to refuse, as the hexadecimal SHA-256 of their SubjectPublicKeyInfo. */
  readonly distrusted: readonly string[]
}

/** Why a bundle was not accepted. */
export type TrustBundleFault =
  | 'bundle_too_large'
  | 'bundle_malformed'
  /** No root that is trusted by both the old and the new bundle has signed it. */
  | 'bundle_signature'
  /** It is not newer than the present one. */
  | 'bundle_old'

const context = utf8Encode('myelin trust bundle 1\0')

/** Returns the identifier of an issuer's key in a bundle. */
export function keyFingerprint({ publicKey }: { readonly publicKey: Uint8Array }): string {
  return hexEncode(sha256(publicKey))
}

/**
 * Returns the identifier of a certificate for people and join tokens: the hexadecimal SHA-256 of
 * its DER.
 */
export function certificateFingerprint({ encoded }: { readonly encoded: Uint8Array }): string {
  return hexEncode(sha256(encoded))
}

/** Returns the text, signed by each key. */
export async function encodeTrustBundle(
  { generation, issuedMs, roots, distrusted }: TrustBundle,
  keys: readonly SigningKey[],
): Promise<string> {
  const encodedRoots = roots.map(({ encoded }) => base64urlEncode(encoded))
  const fields = { generation, issuedMs, roots: encodedRoots, distrusted }
  const payload = utf8Encode(JSON.stringify(fields))
  const signatures = await Promise.all(
    keys.map(async (key) => ({
      key: keyFingerprint(key),
      signature: base64urlEncode(await key.sign(concatBytes(context, payload))),
    })),
  )
  return `${JSON.stringify({ payload: base64urlEncode(payload), signatures }, null, 2)}\n`
}

/** What a new bundle is checked against. */
export interface TrustBundleCheck {
  /** The roots that are trusted at present. */
  readonly roots: readonly Certificate[]
  /** The generation of the present bundle; 0 if there is none. */
  readonly generation: number
}

/** Decodes a bundle and decides whether it may replace the present one. */
export function decodeTrustBundle(
  text: string,
  trusted: TrustBundleCheck,
): Result<TrustBundle, TrustBundleFault> {
  if (text.length > bundleTextMax) return err('bundle_too_large')
  const outer = parseFields(text)
  const earlier: unknown[] = Array.isArray(outer?.earlier)
    ? outer.earlier.slice(-bundleRootsMax)
    : []
  let known = trusted
  for (const one of earlier) {
    const step = verifyBundle({ ...(one as object) }, known)
    if (step.ok) known = step.value
  }
  return verifyBundle(outer, known)
}

/** Adds those of the earlier bundles, given in order, that were the last ones of a distrusted root. */
export function withHandovers(
  text: string,
  history: readonly string[],
  distrusted: readonly string[],
): string {
  type Signed = { payload: string; signatures: { key: string }[] }
  const all = history.map((one) => JSON.parse(one) as Signed)
  const last = distrusted.map((root) =>
    all.findLast((one) => one.signatures.some(({ key }) => key === root)),
  )
  const earlier = all
    .filter((one) => last.includes(one))
    .map(({ payload, signatures }) => ({ payload, signatures }))
  return earlier.length === 0
    ? text
    : `${JSON.stringify({ ...parseFields(text), earlier }, null, 2)}\n`
}

function verifyBundle(
  outer: Readonly<Record<string, unknown>> | undefined,
  trusted: TrustBundleCheck,
): Result<TrustBundle, TrustBundleFault> {
  const payload = typeof outer?.payload === 'string' ? base64urlDecode(outer.payload) : undefined
  const bundle = payload && readPayload(payload)
  if (outer === undefined || payload === undefined || bundle === undefined)
    return err('bundle_malformed')
  // A distrusted root cannot sign the bundle that distrusts it, nor one that restores it.
  const signers = trusted.roots.filter((root) => !bundle.distrusted.includes(keyFingerprint(root)))
  if (!isSignedByOne(outer.signatures, concatBytes(context, payload), signers))
    return err('bundle_signature')
  return bundle.generation > trusted.generation ? ok(bundle) : err('bundle_old')
}

/** Reads the bytes that the signature of a bundle covers. Undefined if they are anything else. */
export function readBundleStatement(statement: Uint8Array): TrustBundle | undefined {
  const isBundle = context.every((byte, at) => statement[at] === byte)
  return isBundle ? readPayload(statement.subarray(context.length)) : undefined
}

function parseFields(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? { ...value } : undefined
  } catch {
    return undefined
  }
}

function readPayload(payload: Uint8Array): TrustBundle | undefined {
  const fields = parseFields(utf8Decode(payload) ?? '')
  const { generation, issuedMs, roots, distrusted } = fields ?? {}
  if (
    !count.accepts(generation) ||
    !count.accepts(issuedMs) ||
    !listOf(anyText, bundleRootsMax).accepts(roots)
  )
    return undefined
  if (!listOf(anyText, bundleDistrustedMax).accepts(distrusted)) return undefined
  const certificates = roots.flatMap((root) => {
    const certificate = decodeCertificate(base64urlDecode(root) ?? new Uint8Array(0))
    return certificate.ok && isSelfIssued(certificate.value) ? [certificate.value] : []
  })
  const isWhole = certificates.length === roots.length && roots.length > 0
  if (!isWhole || !distrusted.every((key) => /^[0-9a-f]{64}$/.test(key))) return undefined
  return { generation, issuedMs, roots: certificates, distrusted }
}

function isSignedByOne(
  signatures: unknown,
  message: Uint8Array,
  signers: readonly Certificate[],
): boolean {
  if (!Array.isArray(signatures) || signatures.length > bundleRootsMax) return false
  return signatures.some((entry: Readonly<Record<string, unknown>> | null) => {
    const signer = signers.find((root) => keyFingerprint(root) === entry?.key)
    const signature = base64urlDecode(String(entry?.signature))
    const key = signer && publicKeyFrom(signer.publicKey)
    return signature !== undefined && key?.isSignature(signature, message) === true
  })
}
