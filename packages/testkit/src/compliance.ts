/**
 * Tests for your own transport, cipher or key provider. One that passes them works with Myelin like the
 * built-in ones; a cipher needs keys of 32 bytes, tags of 16 and nonces of at least 12. They run with `node:test` or another test runner:
 *
 * ```ts
 * import { test } from 'node:test'
 * import { streamTransportCompliance } from 'myelin/compliance'
 * import { tcp } from 'myelin/transport'
 *
 * const subject = async () => ({
 *   transport: tcp(),
 *   address: () => '/ip4/127.0.0.1/tcp/0',
 *   dispose: async () => {},
 * })
 * streamTransportCompliance(subject, { test, name: 'tcp' }) // prints: …fail 0…
 * ```
 */
export { type AeadSubject, aeadCompliance } from './aead-compliance.ts'
export {
  type KeyProviderComplianceOptions,
  keyProviderCompliance,
} from './key-provider-compliance.ts'
export {
  type ComplianceOptions,
  type DatagramSubject,
  datagramTransportCompliance,
  type RegisterTest,
  type StreamSubject,
  streamTransportCompliance,
} from './transport-compliance.ts'
