// Controls of six frameworks that Myelin helps to meet, and what remains for the operator. Titles
// are shortened; the texts of the frameworks are authoritative. A library cannot be certified, and
// meets no control alone.

import type { MechanismName } from './mechanisms.ts'

export interface Control {
  readonly id: string
  readonly title: string
  readonly by: readonly MechanismName[]
  /** What the operator still has to do. */
  readonly left: string
}

export interface Framework {
  readonly name: string
  /** A note that stands before the table. */
  readonly note?: string
  readonly controls: readonly Control[]
}

const control = (
  id: string,
  title: string,
  by: readonly MechanismName[],
  left: string,
): Control => ({
  id,
  title,
  by,
  left,
})

export const frameworks: readonly Framework[] = [
  {
    name: 'NIST Cybersecurity Framework 2.0',
    controls: [
      control(
        'PR.AA-01',
        'Identities and credentials are managed',
        ['enrolment', 'lifecycle', 'revocation'],
        'deciding who may enrol agents; user accounts',
      ),
      control(
        'PR.AA-03',
        'Users, services and hardware are authenticated',
        ['authentication'],
        'people',
      ),
      control(
        'PR.AA-04',
        'Identity assertions are protected and verified',
        ['authentication', 'algorithms'],
        '',
      ),
      control(
        'PR.AA-05',
        'Permissions follow a policy of least privilege',
        ['authorization'],
        'writing and reviewing the policy',
      ),
      control(
        'PR.DS-01',
        'Data at rest is protected',
        ['keys'],
        'encryption of models, data and logs on disk; only keys are encrypted',
      ),
      control('PR.DS-02', 'Data in transit is protected', ['transmission'], ''),
      control(
        'PR.PS-04',
        'Log records are generated',
        ['audit', 'monitoring'],
        'collecting and storing them',
      ),
      control('PR.PS-06', 'Software is developed securely', ['development'], 'your own code'),
      control(
        'PR.IR-01',
        'Networks are protected from unauthorised access',
        ['segmentation', 'authentication'],
        'loading the rules into the firewall',
      ),
      control('PR.IR-04', 'Capacity ensures availability', ['capacity'], 'enough machines'),
      control('DE.CM-01', 'Networks are monitored', ['monitoring'], 'people who watch the alerts'),
      control('DE.AE-02', 'Adverse events are analysed', ['monitoring', 'audit'], 'the analysis'),
      control(
        'RS.AN-07',
        'Incident data keeps its integrity and provenance',
        ['audit'],
        'copies in another place, and a witness',
      ),
      control(
        'RS.MI-01',
        'Incidents are contained',
        ['response', 'revocation'],
        'decisions that no rule makes',
      ),
    ],
  },
  {
    name: 'ISO/IEC 27001:2022, Annex A',
    controls: [
      control('5.15', 'Access control', ['authorization'], 'the policy'),
      control('5.16', 'Identity management', ['enrolment', 'lifecycle'], 'user accounts'),
      control(
        '5.17',
        'Authentication information',
        ['keys', 'enrolment'],
        'safe transfer of tokens and passphrases',
      ),
      control('5.18', 'Access rights', ['authorization', 'revocation'], 'regular review'),
      control('5.28', 'Collection of evidence', ['audit'], 'storing it'),
      control('8.5', 'Secure authentication', ['authentication'], 'user accounts'),
      control('8.6', 'Capacity management', ['capacity'], 'planning'),
      control('8.15', 'Logging', ['audit', 'monitoring'], 'collecting and storing them'),
      control(
        '8.16',
        'Monitoring activities',
        ['monitoring', 'response'],
        'people who watch the alerts',
      ),
      control(
        '8.17',
        'Clock synchronisation',
        ['clocks'],
        'a time service; clocks are compared, not set',
      ),
      control('8.20', 'Networks security', ['transmission', 'segmentation'], 'other traffic'),
      control('8.22', 'Segregation of networks', ['segmentation'], 'building the networks'),
      control(
        '8.24',
        'Use of cryptography',
        ['algorithms', 'keys', 'lifecycle'],
        'your own policy for cryptography',
      ),
      control('8.29', 'Security testing in development', ['development'], 'your own code'),
    ],
  },
  {
    name: 'SOC 2, Trust Services Criteria',
    note: 'A Type II report says that controls worked over months. Myelin provides the records for that, not the report.',
    controls: [
      control(
        'CC6.1',
        'Logical access to protected assets is restricted',
        ['authorization', 'authentication', 'keys'],
        'access to the machines',
      ),
      control(
        'CC6.2',
        'Users are authorised before they get credentials',
        ['enrolment'],
        'deciding who may issue tokens',
      ),
      control(
        'CC6.3',
        'Access is changed and removed',
        ['authorization', 'revocation'],
        'deciding when',
      ),
      control(
        'CC6.6',
        'Threats from outside are blocked',
        ['segmentation', 'authentication', 'capacity'],
        '',
      ),
      control(
        'CC6.7',
        'Information is protected while it moves',
        ['transmission'],
        'removable media',
      ),
      control('CC7.2', 'Anomalies are watched for', ['monitoring'], 'people who watch the alerts'),
      control('CC7.3', 'Security events are evaluated', ['monitoring', 'audit'], 'the evaluation'),
      control(
        'CC7.4',
        'Incidents are answered',
        ['response', 'revocation'],
        'a response plan, and people',
      ),
      control(
        'CC8.1',
        'Changes are authorised, tested and documented',
        ['development'],
        'your own changes',
      ),
      control('A1.1', 'Capacity is managed', ['capacity'], 'planning'),
    ],
  },
  {
    name: 'FIPS 140-3',
    note: "Myelin is not a validated module and contains none. If you use one, the validated part is the FIPS provider of OpenSSL that Node.js loads. X25519, ChaCha20-Poly1305, BLAKE3, Argon2id and the cryptography in Myelin's own code are outside of such a module. FIPS mode (crypto.isFips) refuses them and runs on the provider with approved algorithms, but the key derivation of Noise has no approval of its own.",
    controls: [
      control(
        '7.4',
        'Roles, services and authentication',
        ['keys'],
        'a validated token for keys that must be in one',
      ),
      control('7.9', 'Sensitive security parameters', ['keys'], 'the same'),
    ],
  },
  {
    name: 'HIPAA Security Rule, 45 CFR Part 164',
    note: 'Contracts with business associates (§164.314) and breach notifications (§164.404 to §164.410) are your responsibility. The audit log says which agents had sessions with each other and when; it holds no contents.',
    controls: [
      control(
        '§164.308(a)(6)',
        'Security incidents',
        ['monitoring', 'response', 'audit'],
        'procedures, and breach notifications',
      ),
      control('§164.312(a)(1)', 'Access control', ['authorization'], 'user accounts'),
      control('§164.312(a)(2)(i)', 'Unique identification', ['authentication'], 'user accounts'),
      control(
        '§164.312(a)(2)(iv)',
        'Encryption and decryption',
        ['keys'],
        'encryption of health data on disk',
      ),
      control(
        '§164.312(b)',
        'Audit controls',
        ['audit'],
        'storing the log for six years (§164.316)',
      ),
      control('§164.312(c)(1)', 'Integrity', ['transmission', 'audit'], 'data on disk'),
      control(
        '§164.312(d)',
        'Person or entity authentication',
        ['authentication'],
        'user accounts',
      ),
      control('§164.312(e)(1)', 'Transmission security', ['transmission'], ''),
    ],
  },
  {
    name: 'PCI DSS 4.0.1',
    controls: [
      control(
        '1.3.1',
        'Inbound traffic is restricted to what is necessary',
        ['segmentation'],
        'loading the rules into the firewall',
      ),
      control(
        '1.4.1',
        'Controls stand between trusted and untrusted networks',
        ['segmentation'],
        'building the networks',
      ),
      control(
        '3.7.1',
        'Strong keys are generated',
        ['algorithms', 'keys'],
        'keys for your own data',
      ),
      control(
        '4.2.1',
        'Strong cryptography protects data on open networks',
        ['transmission', 'algorithms'],
        '',
      ),
      control(
        '4.2.1.1',
        'An inventory of keys and certificates',
        ['lifecycle'],
        'certificates of other software; the export lists those of Myelin',
      ),
      control('7.3.3', 'Access control denies by default', ['authorization'], ''),
      control(
        '8.6.3',
        'Credentials of systems are protected',
        ['keys', 'lifecycle'],
        'passphrases and PINs',
      ),
      control(
        '10.2.1',
        'Audit logs are enabled',
        ['audit'],
        'turning it on; the audit log is off by default',
      ),
      control(
        '10.3.4',
        'Changes to audit logs are detected',
        ['audit'],
        'checking the log, and keeping a checkpoint in another place',
      ),
      control('10.6.1', 'Clocks are synchronised', ['clocks'], 'a time service'),
      control(
        '11.5.1',
        'Intrusions are detected',
        ['monitoring', 'response'],
        'the rest of the network',
      ),
      control(
        '12.3.3',
        'Cipher suites and protocols are documented',
        ['algorithms'],
        'the yearly review',
      ),
    ],
  },
]
