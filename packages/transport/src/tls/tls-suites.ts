// The cipher suites of TLS, apart from the code that needs OpenSSL, because the settings name them.

/**
 * The cipher suites in OpenSSL's names: three of TLS 1.3 (RFC 8446 §B.4), two of TLS 1.2 (RFC 5289,
 * RFC 7905).
 */
export const tlsSuites = [
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_AES_128_GCM_SHA256',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-RSA-CHACHA20-POLY1305',
] as const

export type TlsSuite = (typeof tlsSuites)[number]
