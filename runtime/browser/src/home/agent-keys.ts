// The keys of an agent in a page. The browser holds the identity key and signs with it, but never
// hands it out. The static key takes part in handshakes, whose steps are synchronous, so it is in
// the memory of the page; the database has it encrypted with a key that the browser does not hand
// out either.

import { concatBytes, type Random } from '@myelin/base'
import { encodeSpki, wipe, X25519KeyPair } from '@myelin/crypto'
import { ProvidedAgentKeys, type SigningKey } from '@myelin/identity'
import { BrowserError } from '../errors.ts'
import { change, type HomeDatabase, read } from './database.ts'

const entry = 'agent'
const nonceBytes = 12
const sealing = 'AES-GCM'

interface StoredKeys {
  readonly identity: CryptoKey
  readonly publicKey: Uint8Array<ArrayBuffer>
  readonly sealing: CryptoKey
  /** nonce ‖ ciphertext ‖ tag. */
  readonly staticKey: Uint8Array<ArrayBuffer>
}

/**
 * Opens the keys of a home, or creates them if there are none. Without a database they last as long
 * as the page.
 */
export async function openAgentKeys(
  database: HomeDatabase | undefined,
  random: Random,
): Promise<ProvidedAgentKeys> {
  const stored =
    database && (await read<StoredKeys | undefined>(database, 'keys', (table) => table.get(entry)))
  if (stored !== undefined) return await keysOf(stored)
  const { privateKey: identity, publicKey } = await generateIdentity()
  const raw = new Uint8Array(await webCrypto().exportKey('raw', publicKey))
  const staticKey = X25519KeyPair.generate(random)
  if (database !== undefined) {
    const parts = await sealStaticKey(staticKey, random)
    const made: StoredKeys = { identity, publicKey: raw, ...parts }
    await change(database, 'keys', (table) => table.add(made, entry))
  }
  return new ProvidedAgentKeys(signingKey(identity, raw), staticKey)
}

async function generateIdentity(): Promise<CryptoKeyPair> {
  const subtle = webCrypto()
  try {
    return (await subtle.generateKey('Ed25519', false, ['sign', 'verify'])) as CryptoKeyPair
  } catch (cause) {
    const message =
      'this browser has no Ed25519; use Chrome or Edge 137, Firefox 129, Safari 17.4 or later'
    throw new BrowserError('BROWSER_UNSUPPORTED', message, { cause })
  }
}

async function sealStaticKey(
  staticKey: X25519KeyPair,
  random: Random,
): Promise<Pick<StoredKeys, 'sealing' | 'staticKey'>> {
  const subtle = webCrypto()
  const algorithm = { name: sealing, length: 256 }
  const key = await subtle.generateKey(algorithm, false, ['encrypt', 'decrypt'])
  const iv = new Uint8Array(random.fill(new Uint8Array(nonceBytes)))
  const secret = new Uint8Array(staticKey.exportSecret())
  const sealed = await subtle.encrypt({ name: sealing, iv }, key, secret)
  wipe(secret)
  return { sealing: key, staticKey: new Uint8Array(concatBytes(iv, new Uint8Array(sealed))) }
}

async function keysOf(stored: StoredKeys): Promise<ProvidedAgentKeys> {
  const { identity, publicKey, sealing: key, staticKey } = stored
  const iv = staticKey.subarray(0, nonceBytes)
  const sealed = staticKey.subarray(nonceBytes)
  const secret = new Uint8Array(await webCrypto().decrypt({ name: sealing, iv }, key, sealed))
  const pair = X25519KeyPair.fromSecret(secret)
  wipe(secret)
  return new ProvidedAgentKeys(signingKey(identity, publicKey), pair)
}

function signingKey(key: CryptoKey, publicKey: Uint8Array): SigningKey {
  return {
    algorithm: 'ed25519',
    publicKey: encodeSpki('ed25519', publicKey),
    sign: async (message) =>
      new Uint8Array(await webCrypto().sign('Ed25519', key, new Uint8Array(message))),
  }
}

function webCrypto(): SubtleCrypto {
  const { subtle } = globalThis.crypto
  if (subtle !== undefined) return subtle
  const message =
    'browsers give keys only to pages from https:// or localhost; open the page from there'
  throw new BrowserError('BROWSER_UNSUPPORTED', message, { kind: 'usage' })
}
