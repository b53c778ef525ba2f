// The algorithms of Betanet 1.1 (§2) by their object identifiers. ML-KEM-768 stands for Kyber768, of which it is
// the standard.

export const betanetAlgorithms: ReadonlyMap<string, string> = new Map([
  ['2.16.840.1.101.3.4.2.1', 'SHA-256'],
  ['1.2.840.113549.1.9.16.3.18', 'ChaCha20-Poly1305'],
  ['1.2.840.113549.1.9.16.3.28', 'HKDF-SHA256'],
  ['1.3.101.110', 'X25519'],
  ['1.3.101.112', 'Ed25519'],
  ['2.16.840.1.101.3.4.4.2', 'ML-KEM-768'],
])
