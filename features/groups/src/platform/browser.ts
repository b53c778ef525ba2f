// The counterpart of node.ts for browsers, which covers the suites over X25519 and X-Wing.

export { compareBytes } from '@myelin/base'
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
} from '@myelin/crypto/browser'
