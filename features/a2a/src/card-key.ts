// The key with which a server signs its agent cards (A2A 1.0 §8.4) and the receipts of tasks. It is
// an ECDSA key on P-256, since every implementation of JWS knows ES256.

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AgentCard, generateAgentCardSignature } from '@a2a-js/sdk'
import { base64urlDecode, base64urlEncode, utf8Decode, utf8Encode } from '@myelin/base'

const curve = { namedCurve: 'P-256' } as const
/** JWS has the two numbers of a signature one after the other (RFC 7518 §3.4). */
const dsaEncoding = 'ieee-p1363'

export interface PublicCardKey {
  readonly kty: string
  readonly crv: string
  readonly x: string
  readonly y: string
  readonly kid: string
  readonly alg: 'ES256'
  readonly use: 'sig'
}

export class CardKey {
  readonly jwk: PublicCardKey
  readonly #key: KeyObject

  private constructor(key: KeyObject) {
    this.#key = key
    const { kty = '', crv = '', x = '', y = '' } = createPublicKey(key).export({ format: 'jwk' })
    // The thumbprint names the key (RFC 7638 §3.1).
    const required = utf8Encode(JSON.stringify({ crv, kty, x, y }))
    const kid = createHash('sha256').update(required).digest('base64url')
    this.jwk = { kty, crv, x, y, kid, alg: 'ES256', use: 'sig' }
  }

  /** Reads the key of a file, or creates both. Without a path, the key ends with the process. */
  static open(path: string | undefined): CardKey {
    if (path === undefined) return new CardKey(generateKeyPairSync('ec', curve).privateKey)
    const { privateKey } = generateKeyPairSync('ec', curve)
    try {
      const pem = privateKey.export({ format: 'pem', type: 'pkcs8' })
      writeFileSync(path, pem, { mode: 0o600, flag: 'wx' })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
    return new CardKey(createPrivateKey(readFileSync(path)))
  }

  /** `keysUrl` is where clients find the public key. */
  async signCard(card: AgentCard, keysUrl: string): Promise<AgentCard> {
    const header = { alg: 'ES256', kid: this.jwk.kid, typ: 'JOSE', jku: keysUrl }
    return await generateAgentCardSignature(this.#key, header)(card)
  }

  /** Returns a compact JWS (RFC 7515 §7.1). */
  signClaims(claims: object): string {
    const header = { alg: 'ES256', kid: this.jwk.kid, typ: 'JWT' }
    const input = [header, claims].map((part) => base64urlEncode(utf8Encode(JSON.stringify(part))))
    const signed = input.join('.')
    const signature = sign('sha256', utf8Encode(signed), { key: this.#key, dsaEncoding })
    return `${signed}.${base64urlEncode(signature)}`
  }
}

/** Returns the claims of a compact JWS, or undefined if this key has not signed it. */
export function readClaims(jws: string, jwk: PublicCardKey): unknown {
  const [header = '', claims = '', written = '', ...rest] = jws.split('.')
  const signature = base64urlDecode(written)
  const bytes = base64urlDecode(claims)
  if (signature === undefined || bytes === undefined || rest.length > 0) return undefined
  const key = createPublicKey({ key: { ...jwk }, format: 'jwk' })
  const signed = utf8Encode(`${header}.${claims}`)
  if (!verify('sha256', signed, { key, dsaEncoding }, signature)) return undefined
  return JSON.parse(utf8Decode(bytes) ?? 'null')
}
