// What the operator of a member approves: its form, its id, and the words in which it is shown.

import {
  altNamesMax,
  clockSkewMs,
  type Grant,
  type MemberRequest,
  type SharedSettings,
  tokenLifetimeMsMax,
} from '@myelin/authority/members'
import { hexEncode, utf8Length } from '@myelin/base'
import {
  byKind,
  count,
  listOf,
  matching,
  oneOf,
  optional,
  record,
  text as textOf,
  whole,
} from '@myelin/base/check'
import { capabilityNames, capabilityText } from '@myelin/identity'
import {
  certificateProfiles,
  DerReader,
  type GeneralName,
  postQuantumKeyIn,
  readGeneralName,
} from '@myelin/identity/x509'
import { agentId, base64, bytesOf, hash, parsed } from './forms.ts'
import { issuerLifetimeMsMax, leafLifetimeMsMax, membersMax, requestBytesMax } from './limits.ts'
import { insist } from './refusal.ts'

const text = textOf(512)
export const family = matching(/^[a-z][a-z0-9-]{0,39}$/)
const capabilities = whole(0, 0xffffffff)
const leafLifetime = optional(whole(1, leafLifetimeMsMax))
const nameFields = [
  ...['country', 'state', 'locality', 'organization'],
  ...['organizationalUnit', 'commonName', 'serialNumber'],
]
const subject = record(Object.fromEntries(nameFields.map((name) => [name, optional(text)])))
const grant = record({
  issuer: family,
  profile: oneOf('agent', 'spiffe', 'client', 'server'),
  subject,
  names: listOf(base64, altNamesMax),
  capabilities: optional(capabilities),
  lifetimeMs: leafLifetime,
})
export const settings = record({
  profile: oneOf('root', 'intermediate'),
  algorithm: oneOf('ed25519'),
  subject,
  capabilities,
  lifetimeMs: whole(1, issuerLifetimeMsMax),
  pathLength: optional(whole(0, 16)),
  parent: optional(family),
  policy: record({
    organization: optional(text),
    hosts: optional(listOf(text, altNamesMax)),
    lifetimeMsMax: leafLifetime,
  }),
})
const once = { nonce: hash, expiresMs: count }
// With a threshold of one, each share would be the whole key.
const quorum = { members: listOf(agentId, membersMax), threshold: whole(2, membersMax) }
const charter = { ...once, ...quorum, settings, url: optional(text) }
export const sharing = optional(record({ number: count, digest: hash }))
const requestForm = byKind<MemberRequest>({
  authority: charter,
  members: {
    ...quorum,
    before: record({ id: hash, charter: byKind({ authority: charter }), sharing }),
  },
  recovery: { sinceMs: count, expiresMs: count, subjects: optional(listOf(text, altNamesMax)) },
  grace: { graceMs: whole(1, tokenLifetimeMsMax) },
  issuer: { family, settings },
  token: { ...once, grant },
  certificate: { ...once, grant, key: hash },
  server: { grant },
  replication: {},
})

/** Throws `request_malformed` or `request_expired`. */
export function readRequest(written: string, nowMs: number): MemberRequest {
  const request = utf8Length(written) <= requestBytesMax ? parsed(written, requestForm) : undefined
  insist(request !== undefined && isCoherent(request), 'request_malformed')
  const isFar =
    'expiresMs' in request && request.expiresMs > nowMs + tokenLifetimeMsMax + clockSkewMs
  insist(!isFar && !hasExpired(request, nowMs), 'request_expired')
  return request
}

function isCoherent(request: MemberRequest): boolean {
  if (request.kind === 'authority') {
    const { members, threshold, settings } = request
    const isRoot = settings.profile === 'root' && settings.parent === undefined
    return isRoot && new Set(members).size === members.length && threshold <= members.length
  }
  if (request.kind === 'members') {
    const { before, members, threshold } = request
    return isCoherent(before.charter) && isCoherent({ ...before.charter, members, threshold })
  }
  if (request.kind === 'replication' || request.kind === 'grace') return true
  if (request.kind === 'recovery') return request.sinceMs < request.expiresMs
  if (request.kind === 'issuer') {
    const { profile, parent } = request.settings
    return request.family !== 'root' && profile === 'intermediate' && parent !== undefined
  }
  const { profile, capabilities, names } = request.grant
  if (request.kind === 'server' && (profile !== 'server' || capabilities !== undefined))
    return false
  return names.every((name) => {
    const reader = new DerReader(bytesOf(name))
    const read = readGeneralName(reader)
    const isKnown =
      ['dns', 'ip', 'uri', 'email'].includes(read.kind) || postQuantumKeyIn(read) !== undefined
    return reader.isComplete && isKnown
  })
}

export function hasExpired(request: MemberRequest, nowMs: number): boolean {
  return 'expiresMs' in request && nowMs >= request.expiresMs
}

export function namesOf({ names }: Grant): GeneralName[] {
  return names.map((name) => readGeneralName(new DerReader(bytesOf(name))))
}

/** Returns all that an approval allows, as pairs of a title and a text that is not safe to print. */
export function describe(request: MemberRequest, nameOf: (agent: string) => string): string[][] {
  const named = (agent: string) => (nameOf(agent) === agent ? agent : `${nameOf(agent)} ${agent}`)
  switch (request.kind) {
    case 'authority':
      return [
        ['asks for', `an authority in which ${request.threshold} members sign together`],
        ...request.members.map((agent, at) => [at === 0 ? 'founder' : 'member', named(agent)]),
        ['address', request.url ?? 'none'],
        ...describeSettings(request.settings),
      ]
    case 'members': {
      const { id, charter } = request.before
      const title = (agent: string, at: number) => {
        if (at === 0) return agent === charter.members[0] ? 'founder' : 'new founder'
        return charter.members.includes(agent) ? 'member' : 'new member'
      }
      const leaving = charter.members.filter((agent) => !request.members.includes(agent))
      return [
        ['asks for', `new shares of all keys of the authority ${id}`],
        ['threshold', `${request.threshold} (so far ${charter.threshold})`],
        ...request.members.map((agent, at) => [title(agent, at), named(agent)]),
        ...leaving.map((agent) => ['leaves', named(agent)]),
        ['subject', JSON.stringify(charter.settings.subject)],
        [
          'approvals',
          'new members take over those of issuers, servers, recovery, grace and replication',
        ],
      ]
    }
    case 'recovery':
      return [
        ['asks for', 'renewals of certificates that have expired, or whose issuer is revoked'],
        ...(request.subjects?.map((one) => ['only for', JSON.stringify(one)]) ?? [
          ['for', 'all holders'],
        ]),
        ['expired after', new Date(request.sinceMs).toISOString()],
        ['ends', new Date(request.expiresMs).toISOString()],
      ]
    case 'grace':
      return [
        ['asks for', 'renewals of expired certificates, until you withdraw this approval'],
        ['expired at most', `${request.graceMs / 3_600_000} hours before`],
      ]
    case 'replication':
      return [
        ['asks for', 'the register in the cluster of the members'],
        ['allows', 'every member to do what the founder does, such as to revoke any certificate'],
      ]
    case 'issuer':
      return [
        ['asks for', `the issuer ${request.family} and its successors`],
        ...describeSettings(request.settings),
      ]
    case 'server':
      return [
        ['asks for', 'any number of server certificates, and their renewals'],
        ...describeGrant(request.grant),
      ]
    default: {
      const key = request.kind === 'token' ? 'the first key with a token' : `the key ${request.key}`
      return [
        ['asks for', `a certificate for ${key}, and its renewals`],
        ...describeGrant(request.grant),
        ['ends', new Date(request.expiresMs).toISOString()],
      ]
    }
  }
}

function describeGrant(grant: Grant): string[][] {
  const { issuer, profile, subject, capabilities = 0, lifetimeMs } = grant
  const shown = ({ kind, value }: GeneralName) =>
    kind === 'ip' ? (value.length === 4 ? value.join('.') : hexEncode(value)) : String(value)
  return [
    ['subject', JSON.stringify(subject)],
    ...namesOf(grant).map((name) => {
      const key = postQuantumKeyIn(name)
      return key === undefined ? [name.kind, shown(name)] : ['post-quantum key', key]
    }),
    ['profile', `${profile}, signed by ${issuer}`],
    ['may', rightsOf(capabilities)],
    ['valid for', lifetimeText(lifetimeMs ?? certificateProfiles[profile].lifetimeMs)],
  ]
}

function describeSettings(settings: SharedSettings): string[][] {
  const { subject, parent, capabilities, lifetimeMs, pathLength, policy } = settings
  return [
    ['subject', JSON.stringify(subject)],
    ['signed by', parent ?? 'itself'],
    ['may grant', rightsOf(capabilities)],
    ['valid for', lifetimeText(lifetimeMs)],
    ['path length', String(pathLength ?? 'any')],
    ['policy', JSON.stringify(policy)],
  ]
}

/** Never rounds, because operators compare it with what was asked for. */
function lifetimeText(ms: number): string {
  if (ms > 2 * 86_400_000 && ms % 86_400_000 === 0) return `${ms / 86_400_000}d`
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000}h`
  return ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`
}

/** The mask is shown too, because it may have bits without a name. */
function rightsOf(mask: number): string {
  return `${capabilityNames(mask).join(', ') || 'nothing'} (${capabilityText(mask)})`
}
