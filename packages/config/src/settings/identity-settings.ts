// Settings for the identity of an agent, and for the identities that it accepts.

import {
  choice,
  flag,
  group,
  hour,
  integer,
  lineForm,
  milliseconds,
  pathForm,
  second,
  secretPathForm,
  text,
  texts,
} from '@myelin/feature'
import {
  nameForm,
  organizationForm,
  personalFieldForm,
  roleForm,
  trustDomainForm,
  urlForm,
  uuidForm,
  witnessForm,
} from './setting-forms.ts'

export const keysSettings = group(
  'Where the identity key of this agent is stored. The key signs there and never leaves.',
  {
    provider: choice(
      'A file in the home (file), a file that only the TPM of this machine can decrypt (tpm), a PKCS#11 token (pkcs11), or HashiCorp Vault or OpenBao (vault).',
      { choices: ['file', 'tpm', 'pkcs11', 'vault'], default: 'file' },
    ),
    label: text('Name of the key in its provider.', { default: 'agent', form: nameForm }),
    modulePath: text("PKCS#11: shared library of the token's manufacturer.", {
      default: undefined,
      form: pathForm,
    }),
    tokenLabel: text('PKCS#11: label of the token. Needed only if there are several.', {
      default: undefined,
      form: lineForm,
    }),
    address: text('HashiCorp Vault: URL of the server.', { default: undefined, form: urlForm }),
    mount: text('HashiCorp Vault: path at which the transit engine is mounted.', {
      default: 'transit',
      form: lineForm,
    }),
    namespace: text('HashiCorp Vault: namespace.', { default: undefined, form: lineForm }),
    caFile: text(
      'HashiCorp Vault: certificate authorities of the server (PEM), instead of public ones.',
      {
        default: undefined,
        form: pathForm,
      },
    ),
    secretFile: text('File with the PIN or token, instead of MYELIN_PIN or VAULT_TOKEN.', {
      default: undefined,
      form: secretPathForm,
    }),
    postQuantum: choice(
      'Create an ML-DSA key in the home that this agent proves in sessions. Peers pin it, so it stays in use once it exists.',
      { choices: ['off', 'ml-dsa-65', 'ml-dsa-87'], default: 'off' },
    ),
    hybridRecords: flag(
      'Create an ML-DSA-65 key in the home that signs the records of this agent, too. Peers remember it, so this cannot be undone.',
      { default: false },
    ),
  },
)

export const certificatesSettings = group(
  'Certificates of agents, in sessions and on addresses with /tls.',
  {
    admission: choice(
      'A valid certificate admits no agent (ignore), admits its holder (accept), or is also required of every peer (require). With each value, an agent that knows an authority refuses its revoked and expired certificates.',
      { choices: ['ignore', 'accept', 'require'], default: 'ignore' },
    ),
    anchorsFile: text('Certificate authorities that this agent trusts (PEM).', {
      default: undefined,
      form: pathForm,
    }),
    chainFile: text('Certificate of this agent, followed by its issuers (PEM). Peers see it.', {
      default: undefined,
      form: pathForm,
    }),
    keyFile: text('Private key of the certificate (PEM), for TLS. Sessions do not need it.', {
      default: undefined,
      form: pathForm,
    }),
    revocation: choice(
      'Refuse certificates that a revocation list or OCSP answer revokes (soft), also refuse those without such information (hard), or do not check revocation (off).',
      { choices: ['soft', 'hard', 'off'], default: 'soft' },
    ),
    roles: texts('Roles of agents that are admitted by their certificate alone.', {
      default: ['certified'],
      form: roleForm,
      itemsMax: 16,
    }),
    attestedRoles: texts(
      'Roles that a peer has only while its certificate records evidence of trusted hardware.',
      { default: [], form: roleForm, itemsMax: 16 },
    ),
    evidenceTcti: text('How to reach the TPM for evidence (default: as in TPM2TOOLS_TCTI).', {
      default: undefined,
    }),
    evidenceCommand: text(
      'Program that prints evidence other than of a TPM. Its arguments are the kind and the report data.',
      { default: undefined, form: pathForm },
    ),
    evidenceChainFile: text('Certificates that go with the evidence, such as a VCEK (PEM).', {
      default: undefined,
      form: pathForm,
    }),
    evidenceCollateralFile: text("Intel's collateral that goes with the evidence (JSON).", {
      default: undefined,
      form: pathForm,
    }),
    network: text(
      'UUID of a neural network. If it is set, only certificates of this network are accepted.',
      {
        default: undefined,
        form: uuidForm,
      },
    ),
    trustDomain: text(
      'SPIFFE trust domain. If it is set, only certificates of this domain are accepted.',
      {
        default: undefined,
        form: trustDomainForm,
      },
    ),
    organizations: texts(
      'Only certificates of these organisations are accepted. If the list is empty, all are.',
      {
        default: [],
        form: organizationForm,
        itemsMax: 256,
      },
    ),
  },
)

export const auditSettings = group(
  'The audit log: a record of admissions and refusals that others can verify.',
  {
    mode: choice(
      'No audit log (off), a log that may miss entries if it cannot be written (best-effort), or a log without which no peer is admitted (required).',
      {
        choices: ['off', 'best-effort', 'required'],
        default: 'off',
      },
    ),
    file: text('File of the log (default: audit/log.db in the home).', {
      default: undefined,
      form: pathForm,
    }),
    checkpointIntervalMs: integer(
      'The longest time until a new entry is covered by a signed checkpoint.',
      milliseconds(second, 10, hour),
    ),
    witnesses: texts('Witnesses that cosign checkpoints, each as its URL, "#" and its key.', {
      default: [],
      form: witnessForm,
      itemsMax: 32,
    }),
    quorum: integer('Number of cosignatures that a proof needs.', {
      default: 1,
      min: 0,
      max: 32,
      unit: 'witnesses',
    }),
    rekorUrl: text(
      'A Rekor v2 log in which the running agent anchors its log, in public and for good.',
      {
        default: undefined,
        form: { ...urlForm, says: 'a URL such as https://rekor.example', isPrivate: true },
      },
    ),
    rekorKeyFile: text('The Ed25519 public key of that Rekor, in PEM.', {
      default: undefined,
      form: pathForm,
    }),
    timestampUrl: text('A time authority (RFC 3161) that stamps each anchor.', {
      default: undefined,
      form: { ...urlForm, says: 'a URL such as https://time.example', isPrivate: true },
    }),
    timestampRootFile: text('The root certificates of that time authority, in PEM.', {
      default: undefined,
      form: pathForm,
    }),
    anchorIntervalMs: integer(
      'The time between two anchors. A log without new entries gets none.',
      milliseconds(hour, second, 7 * 24 * hour),
    ),
    keepDays: integer('Age at which entries move to the archive beside the log; 0 for never.', {
      default: 0,
      min: 0,
      max: 36_500,
      unit: 'days',
    }),
    personalFields: texts(
      'Fields that are logged as commitments, so that their text can be deleted later.',
      {
        default: [],
        form: personalFieldForm,
      },
    ),
  },
)
