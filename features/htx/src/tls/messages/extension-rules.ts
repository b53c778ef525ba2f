// In which messages an extension may stand, and which form it has there: the table of RFC 8446 §4.2,
// and the later extensions that browsers offer. Unknown extensions have no rules.

import { ByteReader } from '@myelin/base'
import type { TlsFault } from '../faults.ts'
import {
  countOfferedKeys,
  decodeAuthorities,
  decodeHosts,
  decodeNumbers,
  decodeProtocols,
  decodeShareGroups,
  decodeVector,
} from './extension-bodies.ts'
import { extensionTypes as types } from './handshake-types.ts'
import { decodeProtocol, decodeStapledAnswer } from './server-messages.ts'

/** The messages that have extensions. `offer` is the ClientHello, and `hello` the ServerHello. */
export type Place = 'offer' | 'hello' | 'retry' | 'encrypted' | 'request' | 'certificate' | 'ticket'

/** Returns undefined or false if the body is malformed. */
type Form = (body: Uint8Array) => unknown
type Forms = Readonly<Partial<Record<Place, Form>>>

const opaque: Form = () => true
const sized = (length: number) => (body: Uint8Array) => body.length === length
const empty = sized(0)
const shortVector: Form = (body) => decodeVector(body, 1)
const shortNumbers: Form = (body) => decodeNumbers(body, 1)
const serverShare: Form = (body) => decodeVector(body.subarray(2))
const filters: Form = (body) => new ByteReader(body).u16() === body.length - 2

const rules: ReadonlyMap<number, Forms> = new Map<number, Forms>([
  [types.serverName, { offer: decodeHosts, encrypted: empty }],
  [types.maxFragmentLength, { offer: sized(1), encrypted: sized(1) }],
  [types.statusRequest, { offer: opaque, request: opaque, certificate: decodeStapledAnswer }],
  [types.supportedGroups, { offer: decodeNumbers, encrypted: decodeNumbers }],
  [types.signatureAlgorithms, { offer: decodeNumbers, request: decodeNumbers }],
  [types.useSrtp, { offer: opaque, encrypted: opaque }],
  [types.heartbeat, { offer: sized(1), encrypted: sized(1) }],
  [types.protocols, { offer: decodeProtocols, encrypted: decodeProtocol }],
  [types.certificateTimestamps, { offer: empty, request: empty, certificate: decodeVector }],
  [types.clientCertificateType, { offer: shortVector, encrypted: sized(1) }],
  [types.serverCertificateType, { offer: shortVector, encrypted: sized(1) }],
  [types.padding, { offer: opaque }],
  [types.compressCertificate, { offer: shortNumbers, request: shortNumbers }],
  [types.recordSizeLimit, { offer: sized(2), encrypted: sized(2) }],
  [types.preSharedKey, { offer: countOfferedKeys, hello: sized(2) }],
  [types.earlyData, { offer: empty, encrypted: empty, ticket: sized(4) }],
  [types.supportedVersions, { offer: shortNumbers, hello: sized(2), retry: sized(2) }],
  [types.cookie, { offer: decodeVector, retry: decodeVector }],
  [types.keyExchangeModes, { offer: shortVector }],
  [types.authorities, { offer: decodeAuthorities, request: decodeAuthorities }],
  [types.oidFilters, { request: filters }],
  [types.laterAuthentication, { offer: empty }],
  [types.certificateAlgorithms, { offer: decodeNumbers, request: decodeNumbers }],
  [types.keyShare, { offer: decodeShareGroups, hello: serverShare, retry: sized(2) }],
  [types.earlyApplicationSettings, { offer: opaque, encrypted: opaque }],
  [types.applicationSettings, { offer: opaque, encrypted: opaque }],
  [types.encryptedClientHello, { offer: opaque, retry: sized(8), encrypted: opaque }],
  // These are offered for TLS 1.2, and have no answer in TLS 1.3.
  [types.pointFormats, { offer: shortVector }],
  [types.encryptThenMac, { offer: empty }],
  [types.extendedMasterSecret, { offer: empty }],
  [types.sessionTicket, { offer: opaque }],
  [types.renegotiation, { offer: opaque }],
])

/** Checks the place and the form of each known extension of a message. */
export function checkExtensions(
  place: Place,
  extensions: Iterable<readonly [type: number, body: Uint8Array]>,
): TlsFault | undefined {
  for (const [type, body] of extensions) {
    const forms = rules.get(type)
    // §4.1.3: what is not needed for the keys is sent encrypted.
    if (forms === undefined && place !== 'hello' && place !== 'retry') continue
    const form = forms?.[place]
    if (form === undefined) return 'extension_misplaced'
    if (!form(body)) return 'message_malformed'
  }
  return undefined
}
