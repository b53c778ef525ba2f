// The published names of `myelin/compliance`.

export {
  type AeadSubject,
  aeadCompliance,
  type ComplianceOptions,
  type DatagramSubject,
  datagramTransportCompliance,
  type KeyProviderComplianceOptions,
  keyProviderCompliance,
  type RegisterTest,
  type StreamSubject,
  streamTransportCompliance,
} from '@myelin/testkit/compliance'
