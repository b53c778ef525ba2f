// What Myelin does to meet the frameworks. Each claim names tests that would fail if it were not true. The page
// spec/compliance.md and the evidence that an agent exports are created from this; scripts/check-docs.ts compares the
// citations with the tests. In titles, `…` stands for a value that the code inserts.

export interface Mechanism {
  readonly claim: string
  /** What to read or run to see it at work. */
  readonly see: string
  /** Paths and titles of tests. */
  readonly tests: readonly (readonly [path: string, title: string])[]
}

export const mechanisms = {
  transmission: {
    claim:
      'All traffic between agents is encrypted end to end, with AES-256-GCM or ChaCha20-Poly1305 and keys from X25519 and ML-KEM-768. Changed, repeated or reordered records end the session.',
    see: 'THREAT_MODEL.md',
    tests: [
      ['packages/session/test/capture.e2e.test.ts', '…, …: no word of the agents is on the line'],
      ['packages/session/test/attacks-record.test.ts', 'a record is good once'],
      [
        'packages/session/test/forward-secrecy.test.ts',
        '…: keys that leak later open nothing that was recorded',
      ],
    ],
  },
  authentication: {
    claim:
      'Both sides prove their key in every session. A certificate ties the key to a network and an organisation.',
    see: 'docs/guides/access/certificates.md',
    tests: [
      ['packages/session/test/authentication.e2e.test.ts', '…: both sides prove who they are'],
      [
        'runtime/node/test/certificates/certificates.test.ts',
        'who shows no certificate, a foreign one or another agent’s gets no session',
      ],
    ],
  },
  authorization: {
    claim:
      'Only what a rule allows is permitted. Rules apply by role, message type and capability, within the limits of the certificate.',
    see: 'myelin policy check',
    tests: [
      [
        'packages/guard/test/guard.test.ts',
        'permissions are by role and type, and nothing passes by default',
      ],
      [
        'packages/guard/test/capabilities.test.ts',
        'a certificate limits what a role gives, and gives nothing itself',
      ],
      [
        'runtime/node/test/admission/access.test.ts',
        'a changed policy file takes effect on open sessions, and a broken one changes nothing',
      ],
    ],
  },
  enrolment: {
    claim:
      'An agent is admitted by the trust store, by a token that works once, or by a certificate. Each of these can be ended.',
    see: 'myelin trust list',
    tests: [
      [
        'packages/identity/test/stores.test.ts',
        'a token is good once, also for one who restarts in between',
      ],
      [
        'runtime/node/test/certificates/enrolment.e2e.test.ts',
        'agents that enrolled at one authority talk, until it revokes one of them',
      ],
    ],
  },
  revocation: {
    claim: 'A revoked agent loses its open sessions at once and gets no new ones.',
    see: 'myelin ca revoke',
    tests: [
      [
        'runtime/node/test/certificates/certificates.test.ts',
        'a revoked agent is out of its open session, and comes back neither anew nor resumed',
      ],
      [
        'packages/identity/test/revocation.test.ts',
        'a revoked certificate is refused from the moment the list comes, cached or not',
      ],
    ],
  },
  keys: {
    claim:
      'Keys are stored in encrypted files, a PKCS#11 token, a TPM or Vault, and are wiped from memory after use.',
    see: 'docs/guides/access/key-storage.md',
    tests: [
      [
        'packages/keystore/test/pkcs11.e2e.test.ts',
        'the token itself says that a key was made in it and can never be read',
      ],
      [
        'packages/identity/test/key-file.test.ts',
        'a sealed file opens with its passphrase, not with another, and not without',
      ],
      [
        'packages/session/test/wiped-keys.e2e.test.ts',
        'keys are wiped as they are replaced, and all of them when the session ends',
      ],
    ],
  },
  lifecycle: {
    claim:
      'Certificates are valid for a day by default and are renewed automatically. The log and a metric warn before one expires.',
    see: 'docs/guides/access/certificate-authority.md',
    tests: [
      [
        'packages/authority/test/certificate-keeper.test.ts',
        'a … certificate of … days is renewed at its half, and never runs out',
      ],
      [
        'runtime/node/test/agent/metrics.test.ts',
        'the log warns before a certificate ends, and a metric tells how long it lasts',
      ],
    ],
  },
  algorithms: {
    claim: 'Weak algorithms and short keys are refused everywhere.',
    see: 'THREAT_MODEL.md',
    tests: [
      [
        'packages/identity/test/algorithm-policy.test.ts',
        'keys below 2,048 bits of RSA and P-256 are refused, in leaf and anchor alike',
      ],
      [
        'packages/transport/test/tls.e2e.test.ts',
        'five suites are agreed on when a client has nothing else, and no other',
      ],
    ],
  },
  audit: {
    claim:
      'Admissions and refusals are recorded in an append-only log with signed checkpoints. Anyone with a copy of a checkpoint can detect an entry that was changed, deleted or moved.',
    see: 'myelin audit verify',
    tests: [
      [
        'packages/guard/test/audit-attacks.test.ts',
        'a deleted entry is found and named, whether it leaves a hole or not',
      ],
      [
        'runtime/node/test/audit/agent-audit.test.ts',
        'an agent puts on record whom it lets in and whom it refuses, under its own key',
      ],
      [
        'runtime/node/test/audit/agent-audit.test.ts',
        'where the log is required and cannot be written, nobody gets in',
      ],
    ],
  },
  monitoring: {
    claim:
      'Every refusal is an event with a severity. Metrics, alerts and detectors with known false-alarm rates are based on these events.',
    see: 'myelin metrics',
    tests: [
      [
        'runtime/node/test/agent/metrics.test.ts',
        'handshakes are counted by who began them, how they ended and why',
      ],
      ['packages/guard/test/detectors.test.ts', 'noticed within … s as …: …'],
      [
        'apps/cli/test/deployment.e2e.test.ts',
        'Prometheus reads its configuration, and each alert is raised when it should be',
      ],
    ],
  },
  response: {
    claim:
      'Alarms limit, quarantine or block a peer for a time. Evidence of a stolen key shuts the peer out permanently.',
    see: 'myelin policy restraints',
    tests: [
      [
        'packages/guard/test/response.test.ts',
        'a restraint does what its name says, on the open session',
      ],
      [
        'runtime/node/test/admission/access.test.ts',
        'an agent whose key is compromised is out for good, over restarts too',
      ],
    ],
  },
  segmentation: {
    claim:
      'Myelin creates firewall rules from the configuration and filters connections by network. An example separates the outside, the agents and the authority.',
    see: 'myelin firewall',
    tests: [
      [
        'apps/cli/test/firewall.e2e.test.ts',
        '…: the doors are open, the other ports from 8000 to 8999 are shut',
      ],
      [
        'apps/cli/test/zones.e2e.test.ts',
        'agents inside enrol at the authority, outside reaches them by the balancer and nothing else',
      ],
    ],
  },
  capacity: {
    claim: 'Memory and processor time that strangers or trusted peers can use are limited.',
    see: 'docs/operations/resource-limits.md',
    tests: [
      [
        'lab/test/hostile.e2e.test.ts',
        'strangers at the door take no place from an honest peer: …',
      ],
      [
        'packages/guard/test/rates.test.ts',
        'the bytes of a day are counted until midnight UTC, whatever the number of sessions',
      ],
    ],
  },
  clocks: {
    claim:
      'Sessions are only possible between agents whose clocks differ by less than five seconds.',
    see: 'session.timestampWindowMs',
    tests: [
      [
        'packages/session/test/freshness.test.ts',
        'the window for clocks is five seconds to either side',
      ],
    ],
  },
  development: {
    claim:
      'Threats have tests, decoders are fuzzed, tests must find planted bugs, and dependencies are few and pinned.',
    see: 'THREAT_MODEL.md',
    tests: [
      [
        'lab/test/decoders.fuzz.test.ts',
        'no input makes a decoder throw, stall, take too much or read one thing as two',
      ],
    ],
  },
} as const satisfies Readonly<Record<string, Mechanism>>

export type MechanismName = keyof typeof mechanisms
