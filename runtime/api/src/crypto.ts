// The published names of `myelin/crypto`.

export {
  type Aead,
  type AeadName,
  aead,
  SecretBytes,
  type SecretMemory,
  secretMemory,
} from '@myelin/crypto'
