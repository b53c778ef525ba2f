// The numbers of RFC 8446 §4 that both sides of this client need.

export const handshakeTypes = {
  clientHello: 1,
  serverHello: 2,
  newSessionTicket: 4,
  encryptedExtensions: 8,
  certificate: 11,
  certificateRequest: 13,
  certificateVerify: 15,
  finished: 20,
  keyUpdate: 24,
  /** RFC 8879 §4. */
  compressedCertificate: 25,
  /** It replaces the first ClientHello in the transcript after a retry (§4.4.1). */
  messageHash: 254,
} as const

export const tls12 = 0x0303
export const tls13 = 0x0304
export const sessionIdBytesMax = 32

export const extensionTypes = {
  serverName: 0x0000,
  maxFragmentLength: 0x0001,
  statusRequest: 0x0005,
  supportedGroups: 0x000a,
  pointFormats: 0x000b,
  signatureAlgorithms: 0x000d,
  useSrtp: 0x000e,
  heartbeat: 0x000f,
  protocols: 0x0010,
  certificateTimestamps: 0x0012,
  clientCertificateType: 0x0013,
  serverCertificateType: 0x0014,
  padding: 0x0015,
  encryptThenMac: 0x0016,
  extendedMasterSecret: 0x0017,
  compressCertificate: 0x001b,
  recordSizeLimit: 0x001c,
  sessionTicket: 0x0023,
  preSharedKey: 0x0029,
  earlyData: 0x002a,
  supportedVersions: 0x002b,
  cookie: 0x002c,
  keyExchangeModes: 0x002d,
  authorities: 0x002f,
  oidFilters: 0x0030,
  laterAuthentication: 0x0031,
  certificateAlgorithms: 0x0032,
  keyShare: 0x0033,
  /** ALPS, by its earlier and its present number (draft-vvv-tls-alps). */
  earlyApplicationSettings: 0x4469,
  applicationSettings: 0x44cd,
  encryptedClientHello: 0xfe0d,
  renegotiation: 0xff01,
} as const

export interface HelloExtension {
  readonly type: number
  readonly body: Uint8Array
}
