/**
 * The cryptography of Myelin: AEAD, key agreement, signatures, KEM, hashes, secret memory, and the
 * Noise framework with hybrid forward secrecy.
 */
export {
  type Aead,
  type AeadName,
  aead,
  aeadEngine,
  aes256Gcm,
  aes256GcmSiv,
  chacha20Poly1305,
  forgetAeadKeys,
  hasWasmAead,
  sealApart,
  xchacha20Poly1305,
} from './ciphers/aead.ts'
export { fasterAead } from './ciphers/aead-choice.ts'
export { fillAesKeystream } from './ciphers/aes-keystream.ts'
export { addChaCha20 } from './ciphers/chacha-stream.ts'
export { CryptoError } from './errors.ts'
export { isFipsMode, refuseInFipsMode } from './fips-mode.ts'
export {
  blake2b,
  blake2s,
  derivePassphraseKey,
  type HashName,
  hkdf,
  hkdfExpand,
  hkdfExtract,
  hmac,
  pbkdf2,
  sha3,
  sha256,
  sha512,
} from './hashes/kdf.ts'
export {
  MerkleFrontier,
  type MerkleNodes,
  type MerkleRange,
  merkleEmptyRoot,
  merkleLeafHash,
  merkleNodeHash,
  merklePeaks,
  merkleRoot,
  proveMerkleRange,
  type TreeHead,
  verifyMerkleConsistency,
  verifyMerkleInclusion,
  verifyMerkleRange,
} from './hashes/merkle.ts'
export { Sha256Prefix } from './hashes/sha256-prefix.ts'
export { type HashSource, nodesOf, TileTree, tileHeight, tileWidth } from './hashes/tile-tree.ts'
export {
  aeadTagBytes,
  ed25519PublicBytes,
  ed25519SeedBytes,
  ed25519SignatureBytes,
  merkleHashBytes,
  mlDsa44PublicBytes,
  mlDsa44SignatureBytes,
  mlDsa87PublicBytes,
  mlDsa87SignatureBytes,
  mlDsaContextBytesMax,
  mlDsaSeedBytes,
  mlKem768CiphertextBytes,
  mlKem768PublicBytes,
  mlKem768SeedBytes,
  noiseMessageBytesMax,
  noiseNonceMax,
  noisePskBytes,
  pbkdf2IterationsMax,
  pbkdf2IterationsMin,
  pbkdf2SaltBytesMin,
  x25519Bytes,
  xWingCiphertextBytes,
  xWingPublicBytes,
  xWingSeedBytes,
} from './limits.ts'
export { CipherState } from './noise/cipher-state.ts'
export type { HandshakeOptions } from './noise/handshake-options.ts'
export { HandshakeState, type TransportCiphers } from './noise/handshake-state.ts'
export { parsePattern, patternNames } from './noise/patterns.ts'
export { type NoiseKem, type NoiseKeyPair, parseProtocolName } from './noise/protocol-name.ts'
export type { XWingOpener } from './public-keys/busy-xwing.ts'
export {
  Ed25519KeyPair,
  isAcceptableEd25519,
  verifyEd25519,
  verifyEd25519Apart,
  verifyEd25519Once,
} from './public-keys/ed25519.ts'
export { hpkeOverheadBytes, openHpke, sealHpke } from './public-keys/hpke.ts'
export {
  type HpkeKdf,
  hpkeExpand,
  hpkeExtract,
  hpkeSchedule,
  hpkeSecrets,
} from './public-keys/hpke-schedule.ts'
export {
  decodeJwk,
  decodePem,
  decodePkcs8,
  decodeSpki,
  encodePkcs8,
  encodeSpki,
} from './public-keys/key-encoding.ts'
export { MlDsa87KeyPair, verifyMlDsa44, verifyMlDsa65, verifyMlDsa87 } from './public-keys/mldsa.ts'
export { encapsulateMlKem768, MlKem768KeyPair, MlKem768PublicKey } from './public-keys/mlkem.ts'
export { isAcceptableP256, P256KeyPair, verifyEcdsaP256 } from './public-keys/p256.ts'
export { isP256Static, P256StaticKey, p256PointOf } from './public-keys/p256-static.ts'
export { isAcceptableX25519, X25519KeyPair } from './public-keys/x25519.ts'
export { encapsulateXWing, XWingKeyPair } from './public-keys/xwing.ts'
export { equalConstantTime } from './secrets/equal.ts'
export { concealFields, redacted, SecretBytes, wipe } from './secrets/secret.ts'
export {
  keepSecret,
  type SecretMemory,
  secretArray,
  secretMemory,
  takeSecretMemory,
} from './secrets/secret-memory.ts'
