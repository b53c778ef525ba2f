// Rules about roles, and about the response to peers that misbehave.

import { alarmSeverities, type RoleRules } from '@myelin/guard'
import { attestationBypasses } from '@myelin/node/inspection'
import type { Finding, Rule } from '../model/rule.ts'
import type { Judged } from '../model/subject.ts'

/** Callers of a dark domain, and dark domains that this agent calls, get these without any trust. */
const strangerRoles = ['guest', 'service']

export const policyRules: readonly Rule[] = [
  {
    id: 'stranger-rights',
    severity: 'error',
    summary: 'The role guest or service, which strangers get, has capabilities or lends rights.',
    mend: 'Give those rights to another role.',
    judges: [
      (subject) =>
        strangerRoles.flatMap((name): Finding[] => {
          const { capabilities = [], lends } = roleOf(subject, name) ?? {}
          if (lends !== true && capabilities.length === 0) return []
          const key = lends === true ? 'lends' : 'capabilities'
          const message = `Every peer with the role ${name} ${lends ? 'can lend rights' : 'has capabilities'}.`
          return [{ message, place: subject.policyPlaceOf?.(['roles', name, key]) }]
        }),
    ],
  },
  {
    id: 'certificate-roles',
    severity: 'warning',
    summary: 'A certificate alone gives a role that lends rights, or one that the policy lacks.',
    mend: 'Name a role of the policy that has no "lends".',
    judges: [
      (subject) => {
        const { certificates } = subject.settings
        if (certificates.admission === 'ignore') return undefined
        const isSet = subject.placeOf('certificates.roles') !== undefined
        const setting = isSet ? 'certificates.roles' : 'certificates.admission'
        const roles = certificates.roles.map((name) => roleOf(subject, name))
        if (roles.some((role) => role?.lends === true))
          return { setting, message: 'Every holder of a certificate can let others in by a loan.' }
        const message = 'The policy lacks a role of certificates.roles, which so allows nothing.'
        return roles.includes(undefined) && { setting, message }
      },
    ],
  },
  {
    id: 'attestation-bypass',
    severity: 'error',
    summary: 'Peers without attestation get roles that allow all that an attested role does.',
    mend: 'Add those roles to certificates.attestedRoles, or give such peers a narrower one.',
    judges: [
      (subject) =>
        attestationBypasses(subject.settings, () => subject.rules().policy).map((source) => ({
          setting: 'certificates.attestedRoles',
          message: `${source} gives peers without attestation the rights of an attested role.`,
        })),
    ],
  },
  {
    id: 'abuse-tracking',
    severity: 'warning',
    summary: 'Misbehaviour is not looked for, or has no consequence.',
    mend: 'Remove the setting.',
    judges: [
      ({ settings }) =>
        !settings.response.isWatching && {
          setting: 'response.isWatching',
          message: 'No detector looks at what peers do, so no alarm limits or blocks one.',
        },
      ({ rules, policyPlaceOf }) =>
        alarmSeverities.every((one) => isMild(rules().response.onAlarm[one])) && {
          place: policyPlaceOf?.(['response', 'onAlarm']),
          message: 'No alarm restricts a peer, not even a critical one.',
        },
      ({ rules, policyPlaceOf }) =>
        isMild(rules().response.onEvidence) && {
          place: policyPlaceOf?.(['response', 'onEvidence']),
          message: 'A peer keeps all its rights although there is proof against it.',
        },
    ],
  },
  {
    id: 'alarms-block-all',
    severity: 'warning',
    summary: 'False alarms can block every peer.',
    mend: 'Remove response.blockedPercentMax or response.unblockedMin.',
    judges: [
      ({ rules, policyPlaceOf }) =>
        rules().response.blockedPercentMax === 100 &&
        rules().response.unblockedMin === 0 && {
          setting: 'response.blockedPercentMax',
          place: policyPlaceOf?.(['response', 'blockedPercentMax']),
          message: 'An attacker that provokes alarms can cut this agent off from all peers.',
        },
    ],
  },
]

function roleOf({ rules }: Judged, name: string): RoleRules | undefined {
  const { policy } = rules()
  return Object.hasOwn(policy, name) ? policy[name] : undefined
}

function isMild(action: string): boolean {
  return action === 'log' || action === 'alert'
}
