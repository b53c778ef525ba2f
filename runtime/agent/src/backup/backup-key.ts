// The encryption of a backup. Its random key is sealed with the passphrase, as the keys of a home are.
// HKDF derives a key for the manifest's HMAC, and one for each file from its name.
//
//   file    chunks of `chunkBytes` and a tag (ChaCha20-Poly1305, or AES-256-GCM if the key is sealed
//           with PBKDF2, as in FIPS mode); the last is shorter, or empty
//   nonce   zeros(3) · number of the chunk(u64) · 1 for the last chunk, else 0

import { base64urlEncode, emptyBytes, type Random, utf8Encode } from '@myelin/base'
import {
  type Aead,
  aes256Gcm,
  chacha20Poly1305,
  equalConstantTime,
  hkdf,
  hmac,
  wipe,
} from '@myelin/crypto'
import { isSealedSecret, openSecret, sealSecret } from '@myelin/identity'
import { type BackupManifest, backupError, manifestName } from './backup-format.ts'
import type { ChunkCoder } from './file-copy.ts'

const keyBytes = 32
const chunkBytes = 64 * 1024
const associatedData = utf8Encode('myelin-backup 2')

type Cipher = (key: Uint8Array, nonce: Uint8Array, chunk: Uint8Array) => Uint8Array | undefined

export class BackupKey implements Disposable {
  readonly #key: Uint8Array
  readonly #sealed: object
  readonly #cipher: Aead

  private constructor(key: Uint8Array, sealed: object) {
    this.#key = key
    this.#sealed = sealed
    this.#cipher = 'pbkdf2' in sealed ? aes256Gcm : chacha20Poly1305
  }

  static generate(passphrase: string, random: Random): BackupKey {
    const key = random.fill(new Uint8Array(keyBytes))
    return new BackupKey(key, sealSecret(key, { passphrase, random, associatedData }))
  }

  /** Checks the manifest, too. Undefined if the backup is not encrypted. Throws `NODE_BACKUP`. */
  static open(manifest: BackupManifest, passphrase: string | undefined): BackupKey | undefined {
    const { encryption, ...rest } = manifest
    if (encryption === undefined) return undefined
    const changed = backupError(`${manifestName} is damaged or was changed; use another backup`)
    const sealed = { ...encryption?.key }
    if (!isSealedSecret(sealed) || (sealed.argon2id ?? sealed.pbkdf2) === undefined) throw changed
    if (passphrase === undefined)
      throw backupError('the backup is encrypted; set MYELIN_PASSPHRASE to its passphrase')
    const opened = openSecret(sealed, { passphrase, associatedData })
    if (!opened.ok && opened.fault === 'passphrase_wrong')
      throw backupError('the passphrase of the backup is wrong; check MYELIN_PASSPHRASE')
    if (!opened.ok) throw changed
    const key = new BackupKey(opened.value, sealed)
    const [found, right] = [utf8Encode(String(encryption.mac)), utf8Encode(key.#macOf(rest))]
    if (equalConstantTime(found, right)) return key
    key[Symbol.dispose]()
    throw changed
  }

  protect(manifest: BackupManifest): BackupManifest {
    return { ...manifest, encryption: { key: this.#sealed, mac: this.#macOf(manifest) } }
  }

  sealer(name: string): ChunkCoder {
    // New memory for each chunk would pile up to 64 MB between two garbage collections.
    const sealed = new Uint8Array(chunkBytes + this.#cipher.tagBytes)
    return this.#coder(name, chunkBytes, (key, nonce, chunk) =>
      sealed.subarray(0, this.#cipher.sealInto(key, nonce, chunk, emptyBytes, sealed, 0)),
    )
  }

  opener(name: string): ChunkCoder {
    return this.#coder(name, chunkBytes + this.#cipher.tagBytes, (key, nonce, chunk) =>
      this.#cipher.open(key, nonce, chunk, emptyBytes),
    )
  }

  [Symbol.dispose](): void {
    wipe(this.#key)
  }

  #coder(name: string, bytes: number, cipher: Cipher): ChunkCoder {
    const key = this.#derive(`file ${name}`)
    const nonce = Buffer.alloc(this.#cipher.nonceBytes)
    let number = 0n
    const code = (chunk: Uint8Array) => {
      nonce.writeBigUInt64BE(number++, 3)
      nonce[11] = chunk.length < bytes ? 1 : 0
      return cipher(key, nonce, chunk)
    }
    return { chunkBytes: bytes, code, [Symbol.dispose]: () => wipe(key) }
  }

  #macOf(manifest: object): string {
    const key = this.#derive('manifest')
    const mac = hmac('sha256', key, utf8Encode(JSON.stringify(manifest)))
    wipe(key)
    return base64urlEncode(mac)
  }

  #derive(purpose: string): Uint8Array {
    return hkdf('sha256', this.#key, associatedData, utf8Encode(purpose), keyBytes)
  }
}
