/**
 * A TLS 1.3 client whose first message is that of a browser, and the fingerprints by which others
 * compare it.
 *
 * ```ts
 * import { systemRandom } from '@myelin/base/system'
 * import { chromiumTemplate, fillTemplate, fingerprintOf } from '@myelin/htx/tls'
 *
 * const template = chromiumTemplate({ major: 133 })
 * const share = () => systemRandom.fill(new Uint8Array(32))
 * if (template !== undefined) {
 *   const hello = fillTemplate(template, { serverName: 'example.org', random: systemRandom, share })
 *   console.log(fingerprintOf(hello).ja4) // prints: t13d1516h2_8daaf6152771_…
 * }
 * ```
 */
export { type AlertName, alerts } from './alerts.ts'
export { type CipherSuite, cipherSuites, RecordKey } from './cipher-suites.ts'
export { readEchConfigs } from './ech/ech-config.ts'
export type { HandshakeConfig } from './handshake-config.ts'
export { type ClientHello, decodeClientHello, encodeClientHello } from './hello/client-hello.ts'
export { fingerprintOf } from './hello/fingerprint.ts'
export { isGrease } from './hello/grease.ts'
export { checkClientHello, checkHelloExtension } from './hello/hello-rules.ts'
export { isLike } from './hello/likeness.ts'
export { fillTemplate, type HelloTemplate, parseChromeVersion } from './hello/template.ts'
export { decodeTemplate, encodeTemplate } from './hello/template-file.ts'
export { templateOf } from './hello/template-maker.ts'
export { digest, expandLabel, KeySchedule } from './key-schedule.ts'
export { decodeProtocols } from './messages/extension-bodies.ts'
export type { HelloExtension } from './messages/handshake-types.ts'
export {
  decodeCertificate as decodeServerCertificate,
  decodeNewTicket,
  decodeServerHello,
} from './messages/server-messages.ts'
export { RecordReader, sealRecords } from './records.ts'
export { readServerShare } from './server-choice.ts'
export { isProofOf, keyOfCertificate } from './server-proof.ts'
export type { SessionTicket } from './session-ticket.ts'
export { siteVerifier } from './site-verifier.ts'
export { chromiumTemplates } from './templates/chromium.ts'
export { chromiumHeaderBlock } from './templates/chromium-hpack.ts'
export { chromiumPageRequest } from './templates/chromium-request.ts'
export { chromiumTemplate, currentChromium, stableMinusTwo } from './templates/chromium-versions.ts'
export { TlsClient } from './tls-client.ts'
export type { TlsFailure } from './tls-events.ts'
