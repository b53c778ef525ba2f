import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as exported from '@myelin/crypto'

test('the package exports these names and no others', () => {
  assert.deepEqual(
    Object.keys(exported).sort(),
    `fillAesKeystream Sha256Prefix CipherState CryptoError Ed25519KeyPair HandshakeState MlDsa87KeyPair MlKem768KeyPair
     MlKem768PublicKey P256KeyPair SecretBytes X25519KeyPair addChaCha20 aead aeadEngine aeadTagBytes aes256Gcm
     aes256GcmSiv blake2b blake2s chacha20Poly1305
     concealFields decodeJwk decodePem decodePkcs8 decodeSpki derivePassphraseKey ed25519PublicBytes ed25519SeedBytes
     ed25519SignatureBytes encapsulateMlKem768 encodePkcs8 encodeSpki equalConstantTime fasterAead
     forgetAeadKeys hasWasmAead
     keepSecret secretArray secretMemory takeSecretMemory
     hkdf hkdfExpand hkdfExtract hmac isAcceptableEd25519 isAcceptableP256 isAcceptableX25519
     MerkleFrontier merkleEmptyRoot merkleHashBytes merkleLeafHash merkleNodeHash merklePeaks merkleRoot
     proveMerkleRange verifyMerkleConsistency verifyMerkleInclusion verifyMerkleRange
     mlDsa44PublicBytes mlDsa44SignatureBytes mlDsa87PublicBytes mlDsa87SignatureBytes mlDsaContextBytesMax mlDsaSeedBytes
     mlKem768CiphertextBytes mlKem768PublicBytes mlKem768SeedBytes noiseMessageBytesMax
     noiseNonceMax noisePskBytes XWingKeyPair encapsulateXWing hpkeExpand hpkeExtract hpkeOverheadBytes
     hpkeSchedule hpkeSecrets openHpke sealApart nodesOf TileTree tileHeight tileWidth
     sealHpke
     isFipsMode refuseInFipsMode isP256Static P256StaticKey p256PointOf pbkdf2 pbkdf2IterationsMax pbkdf2IterationsMin pbkdf2SaltBytesMin
     xWingCiphertextBytes xWingPublicBytes xWingSeedBytes parsePattern parseProtocolName patternNames redacted sha3 sha256 sha512
     verifyEcdsaP256 verifyEd25519 verifyEd25519Apart verifyEd25519Once verifyMlDsa44 verifyMlDsa65 verifyMlDsa87 wipe x25519Bytes xchacha20Poly1305`
      .split(/\s+/)
      .sort(),
  )
})
