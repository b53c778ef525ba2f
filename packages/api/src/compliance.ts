// The published names of `myelin/compliance`.

export {
  type AeadSubject,
  aeadCompliance,
  type ComplianceOptions,
  type DatagramSubject,
  datagramTransportCompliance,
  type KeyProviderComplianceOptions,
  type KeyProviderSubject,
  keyProviderCompliance,
  type RegisterTest,
  type SigningKeySubject,
  type StreamSubject,
  streamTransportCompliance,
} from '@myelin/testkit/compliance'
