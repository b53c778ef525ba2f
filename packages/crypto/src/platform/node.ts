// What this package uses of Node.js and browsers do not have. Its counterpart is browser.ts, which
// package.json chooses under the condition `browser`.

export {
  argon2Sync,
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  decapsulate,
  diffieHellman,
  encapsulate,
  generateKeyPairSync,
  getFips,
  hash,
  hkdfSync,
  type KeyObject,
  pbkdf2Sync,
  sign,
  timingSafeEqual,
  verify,
} from 'node:crypto'

/**
 * The longest message that ChaCha20-Poly1305 in WebAssembly takes, in bytes. Longer ones are faster
 * in OpenSSL (design/decisions/0013).
 */
export const wasmAeadBytesMax = 4096

/** Whether it is worth looking for OpenSSL. If not, a bundler leaves out the code that calls it. */
export const hasOpenssl: boolean = true
