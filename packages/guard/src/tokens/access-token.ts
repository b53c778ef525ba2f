// Access tokens: an agent gives another some of its own rights for a limited time. The other agent
// can pass on a part of them without asking the first. A token is a chain of signed blocks, as in
// Biscuit. Each block names the key that may sign the next one. So the holder of the last key holds
// the token, and proves this with the handshake of its session.
//
//   version(1) · issuer(32) · count(u8) · {length(u16) · block · signature(64)}
//
// A block is a MessagePack map of `AccessTerms`. A token gives what all its blocks allow at the
// same time, so a block can only remove rights. The signature covers: label · the previous
// signature, or the issuer's key · block.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  err,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { verifyEd25519 } from '@myelin/crypto'
import type { AgentId, KeyAlgorithm } from '@myelin/identity'
import { GuardError } from '../errors.ts'
import * as limits from '../limits.ts'
import {
  type Access,
  type AccessBlock,
  type AccessConflict,
  type AccessTerms,
  accessBlockType,
  accessOf,
  encodeTerms,
} from './access-terms.ts'

/** Why an access token was not accepted. */
export type AccessTokenFault =
  | AccessConflict
  | 'token_malformed'
  | 'token_version'
  | 'token_holder'
  | 'token_audience'
  | 'token_not_yet_valid'
  | 'token_expired'
  | 'token_lifetime'
  | 'token_signature'

/** An Ed25519 key in memory or in a key provider: that of an agent, or any `SigningKey`. */
export interface TokenSigner {
  readonly algorithm?: KeyAlgorithm
  /** 32 bytes, or their SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

interface SignedBlock {
  readonly bytes: Uint8Array
  readonly block: AccessBlock
  readonly signature: Uint8Array
}

const version = 1
const keyBytes = 32
const signatureBytes = 64
const label = utf8Encode('myelin access token v1\0')

const accessTermsRules: OptionRules<AccessTerms> = {
  holder: is.text,
  audience: is.text,
  roles: is.list,
  capabilities: is.number,
  resource: is.text,
  notBeforeMs: is.number,
  expiresMs: is.number,
}

/** Creates a token, signed by the agent that gives the rights. Throws `GUARD_TOKEN`. */
export async function issueAccessToken(
  signer: TokenSigner,
  terms: AccessTerms,
): Promise<Uint8Array> {
  checkOptions('issueAccessToken', terms, accessTermsRules)
  const issuer = keyOf(signer)
  const writer = new ByteWriter().u8(version).put(issuer).u8(1)
  return await addBlock(writer, signer, issuer, terms)
}

/**
 * Creates a token for another holder with the same rights or fewer, signed with the key of the
 * present holder. Throws `GUARD_TOKEN`.
 */
export async function lendAccessToken(
  token: Uint8Array,
  signer: TokenSigner,
  terms: AccessTerms,
): Promise<Uint8Array> {
  checkOptions('lendAccessToken', terms, accessTermsRules)
  const read = readToken(token)
  if (!read.ok) throw misuse(`cannot decode the token: ${read.fault}`)
  const { blocks } = read.value
  const last = blocks.at(-1) as SignedBlock
  if (!equalBytes(keyOf(signer), last.block.holder)) {
    throw misuse("only the holder of a token can pass it on; sign with the holder's key")
  }
  if (blocks.length >= limits.accessBlocksMax) {
    throw misuse(`a token can be passed on at most ${limits.accessBlocksMax - 1} times`)
  }
  const writer = new ByteWriter().put(token)
  const extended = await addBlock(writer, signer, last.signature, terms)
  extended[1 + keyBytes] = blocks.length + 1
  return extended
}

/** What an access token is checked against. */
export interface AccessCheck {
  /** The agent that the session has proved. */
  readonly holder: AgentId
  /** The agent that checks the token. */
  readonly audience: AgentId
  /** The present time, as Unix time in ms. */
  readonly nowMs: number
}

/**
 * Decodes and verifies a token. Signatures are checked last, because they take the longest. Never
 * throws.
 */
export function openAccessToken(
  token: Uint8Array,
  { holder, audience, nowMs }: AccessCheck,
): Result<Access, AccessTokenFault> {
  const read = readToken(token)
  if (!read.ok) return read
  const { issuer, blocks } = read.value
  const together = accessOf(
    issuer,
    blocks.map(({ block }) => block),
  )
  if (!together.ok) return together
  const access = together.value
  if (access.holder !== holder) return err('token_holder')
  if (access.audience !== undefined && access.audience !== audience) return err('token_audience')
  // The issuer's clock may be fast, so a beginning in the near future is accepted. The end has no
  // such tolerance.
  if (nowMs + limits.accessSkewMs < access.notBeforeMs) return err('token_not_yet_valid')
  if (nowMs >= access.expiresMs) return err('token_expired')
  if (access.expiresMs - nowMs > limits.accessLifetimeMsMax) return err('token_lifetime')
  return isSigned(issuer, blocks) ? ok(access) : err('token_signature')
}

/** Reads a token without verifying it, for example to display its content. */
export function readAccessToken(token: Uint8Array): Result<Access, AccessTokenFault> {
  const read = readToken(token)
  return read.ok
    ? accessOf(
        read.value.issuer,
        read.value.blocks.map(({ block }) => block),
      )
    : read
}

interface ReadToken {
  readonly issuer: Uint8Array
  readonly blocks: readonly SignedBlock[]
}

function readToken(token: Uint8Array): Result<ReadToken, 'token_malformed' | 'token_version'> {
  if (token.length > limits.accessTokenBytesMax) return err('token_malformed')
  const reader = new ByteReader(token)
  if (reader.u8() !== version) return err('token_version')
  const issuer = reader.take(keyBytes)
  const length = reader.u8()
  if (length === 0 || length > limits.accessBlocksMax) return err('token_malformed')
  const blocks: SignedBlock[] = []
  for (let i = 0; i < length; i += 1) {
    const encoded = reader.bytes16(limits.accessBlockBytesMax)
    const signature = reader.take(signatureBytes)
    const decoded = accessBlockType.decode(encoded)
    if (!decoded.ok) return err('token_malformed')
    blocks.push({ bytes: encoded, block: decoded.value, signature })
  }
  return reader.isComplete ? ok({ issuer, blocks }) : err('token_malformed')
}

function isSigned(issuer: Uint8Array, blocks: readonly SignedBlock[]): boolean {
  let [key, before] = [issuer, issuer]
  for (const { bytes: encoded, block, signature } of blocks) {
    if (!verifyEd25519(key, concatBytes(label, before, encoded), signature)) return false
    key = block.holder
    before = signature
  }
  return true
}

async function addBlock(
  writer: ByteWriter,
  signer: TokenSigner,
  before: Uint8Array,
  terms: AccessTerms,
): Promise<Uint8Array> {
  const encoded = encodeTerms(terms)
  const signature = await signer.sign(concatBytes(label, before, encoded))
  return writer.bytes16(encoded).put(signature).finish()
}

/**
 * Returns the 32 bytes of an Ed25519 key, which may be the end of a SubjectPublicKeyInfo (RFC 8410
 * §4).
 */
function keyOf(signer: TokenSigner): Uint8Array {
  const { algorithm = 'ed25519' } = signer
  if (algorithm !== 'ed25519') {
    throw misuse(`a token must be signed with an Ed25519 key, not with ${algorithm}`)
  }
  return signer.publicKey.subarray(-keyBytes)
}

function misuse(message: string): GuardError {
  return new GuardError('GUARD_TOKEN', message, { kind: 'usage' })
}
