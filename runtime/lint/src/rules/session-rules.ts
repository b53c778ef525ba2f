// Rules about what protects sessions and who is admitted to them.

import { sessionSettings } from '@myelin/node/inspection'
import { clockWindowMsMax } from '../model/limits.ts'
import type { Judge, Rule } from '../model/rule.ts'

const rekeySettings = ['rekeyMessages', 'rekeyHours', 'rekeyBytes'] as const

export const sessionRules: readonly Rule[] = [
  {
    id: 'post-quantum-exchange',
    severity: 'error',
    summary: 'Sessions or mix packets can do without the post-quantum key exchange.',
    mend: 'Remove the setting.',
    judges: [
      ({ settings }) =>
        !settings.session.requireHybrid && {
          setting: 'session.requireHybrid',
          message: 'A session may have X25519 alone, so a quantum computer could read a recording.',
        },
      ({ settings }) =>
        settings.mix.keyExchange === 'x25519' && {
          setting: 'mix.keyExchange',
          severity: 'warning',
          message: 'A quantum computer could follow recorded packets through the mixes.',
        },
    ],
  },
  {
    id: 'post-quantum-authentication',
    severity: 'info',
    summary: 'An agent has a post-quantum key and requires none, or the other way round.',
    mend: 'Set keys.postQuantum and session.postQuantumPeers together.',
    judges: [
      ({ settings: { keys, session } }) =>
        keys.postQuantum !== 'off' &&
        session.postQuantumPeers === 'pin' && {
          setting: 'keys.postQuantum',
          message: 'A quantum computer could pose as any peer whose key is not pinned yet.',
        },
      ({ settings: { keys, session } }) =>
        keys.postQuantum === 'off' &&
        session.postQuantumPeers !== 'pin' && {
          setting: 'session.postQuantumPeers',
          message: 'Peers must prove a key, but the settings create none for this agent.',
        },
    ],
  },
  {
    id: 'key-rotation',
    severity: 'warning',
    summary: 'The key of a session is used for more messages, hours or bytes than by default.',
    mend: 'Remove the setting, or lower it.',
    judges: rekeySettings.map(
      (name): Judge =>
        ({ settings }) => {
          const [value, usual] = [settings.session[name], sessionSettings.members[name]]
          return (
            value > usual.default && {
              setting: `session.${name}`,
              message: `A key lasts for ${value} ${usual.unit} instead of ${usual.default}.`,
            }
          )
        },
    ),
  },
  {
    id: 'replay-window',
    severity: 'warning',
    summary: 'A recorded handshake is answered for more than a minute.',
    mend: 'Synchronise the clocks, and remove the setting.',
    judges: [
      ({ settings: { session } }) =>
        session.timestampWindowMs > clockWindowMsMax && {
          setting: 'session.timestampWindowMs',
          message: `Clocks may differ by ${session.timestampWindowMs} ms, so a hello stays valid as long.`,
        },
    ],
  },
  {
    id: 'early-data',
    severity: 'info',
    summary: 'Messages may travel before the handshake has ended (0-RTT).',
    mend: 'Mark only messages as repeatable that do no harm twice, or remove the setting.',
    judges: [
      ({ settings: { session } }) =>
        session.earlyData &&
        session.resumption && {
          setting: 'session.earlyData',
          message: 'A message with isRepeatable may be handled twice.',
        },
    ],
  },
  {
    id: 'memory-unencrypted',
    severity: 'warning',
    summary: 'Messages over shared memory are not encrypted.',
    mend: 'Remove the setting.',
    judges: [
      ({ settings }) =>
        !settings.session.encryptMemory && {
          setting: 'session.encryptMemory',
          message: 'A program that can open the shared memory can read the messages in it.',
        },
    ],
  },
  {
    id: 'tls-unverified',
    severity: 'error',
    summary: 'TLS accepts certificates that no trusted authority has issued, and pins no key.',
    mend: 'Remove the setting, and name your authority in tls.caFile or the keys in tls.pins.',
    judges: [
      ({ settings: { tls } }) =>
        !tls.rejectUnauthorized &&
        tls.pins.length === 0 && {
          setting: 'tls.rejectUnauthorized',
          message: 'Any certificate is accepted, so TLS proves nothing about the other side.',
        },
    ],
  },
  {
    id: 'revocation-off',
    severity: 'error',
    summary: 'Agents are admitted by certificates, and revocations are ignored.',
    mend: 'Set it to soft or hard.',
    judges: [
      ({ settings: { certificates } }) =>
        certificates.revocation === 'off' &&
        certificates.admission !== 'ignore' && {
          setting: 'certificates.revocation',
          message: 'A revoked certificate admits its agent until it expires.',
        },
    ],
  },
  {
    id: 'audit-witnesses',
    severity: 'warning',
    summary: 'Witnesses are named, but no log is kept, none has to sign, or too few exist.',
    mend: 'Set audit.mode, and an audit.quorum from 1 to the number of witnesses.',
    judges: [
      ({ settings: { audit } }) => {
        const { length } = audit.witnesses
        if (length === 0) return undefined
        if (audit.mode === 'off')
          return { setting: 'audit.witnesses', message: 'There is no audit log to witness.' }
        return (
          (audit.quorum === 0 || audit.quorum > length) && {
            setting: 'audit.quorum',
            message: `A proof needs ${audit.quorum} of ${length} witnesses.`,
          }
        )
      },
    ],
  },
]
