// What this package uses of Node.js and browsers do not have. Its counterpart is browser.ts, which
// package.json chooses under the condition `browser`.

export {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hash,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto'

export const compareBytes: (a: Uint8Array, b: Uint8Array) => number = Buffer.compare
