// The names in a certificate, as given on the command line of `ca issue`, `ca sign-csr` and `ca token`.

import type { CertificateAuthority } from '@myelin/authority'
import type { OptionSpecs } from '@myelin/command'
import { usageError } from '@myelin/command'
import type { CertificateProfileName, GeneralName } from '@myelin/identity/x509'

export const leafProfiles = ['agent', 'spiffe', 'client', 'server'] as const

export const leafOptions = {
  profile: {
    kind: 'text',
    value: 'NAME',
    values: leafProfiles,
    describes:
      'Profile: agent (default, valid for 24 hours), spiffe (the same with a SPIFFE id), client (365 days) or server (90 days).',
  },
  issuer: {
    kind: 'text',
    value: 'NAME',
    describes: 'Label of the issuer that signs. Needed if there are several.',
  },
  host: {
    kind: 'text',
    value: 'HOST',
    repeats: true,
    describes: 'Host name or address of the server or agent.',
  },
  'trust-domain': {
    kind: 'text',
    value: 'DOMAIN',
    describes: 'For spiffe: the domain in spiffe://DOMAIN/net/NETWORK/agent/NAME.',
  },
  'post-quantum-key': {
    kind: 'text',
    value: 'FINGERPRINT',
    describes: 'The key that the agent has to prove in sessions, from "myelin keys post-quantum".',
  },
  lifetime: {
    kind: 'text',
    value: 'TIME',
    describes: 'Validity of the certificate: 30m, 12h, 7d.',
  },
} as const satisfies OptionSpecs

export const leafLifetimeMsMax = 825 * 86_400_000

export function profileFrom(name = 'agent'): (typeof leafProfiles)[number] {
  const found = leafProfiles.find((one) => one === name)
  if (found !== undefined) return found
  const shown = JSON.stringify(name.slice(0, 40))
  throw usageError(`unknown --profile ${shown}; use one of ${leafProfiles.join(', ')}`, {
    name,
    known: leafProfiles,
  })
}

/** With the values of `leafOptions`. */
export interface LeafNames {
  readonly profile: CertificateProfileName
  readonly name: string
  readonly host: readonly string[]
  readonly 'trust-domain': string | undefined
  readonly 'post-quantum-key': string | undefined
}

/** Hosts, addresses, the URI that ties an agent to the network of the authority, and its post-quantum key. */
export async function altNamesFor(
  authority: CertificateAuthority,
  leaf: LeafNames,
): Promise<GeneralName[]> {
  const names = await placeNames(authority, leaf)
  const key = leaf['post-quantum-key']
  if (key === undefined) return names
  if (leaf.profile === 'server')
    throw usageError('--post-quantum-key is for agents; leave it out, or use another --profile')
  const digits = key.replaceAll(':', '')
  if (!/^[0-9a-f]{64}$/i.test(digits))
    throw usageError(
      '--post-quantum-key has 64 hexadecimal digits; at the agent, run: myelin keys post-quantum',
    )
  const { postQuantumName } = await import('@myelin/identity/x509')
  return [...names, postQuantumName(Buffer.from(digits, 'hex'))]
}

async function placeNames(
  { network }: CertificateAuthority,
  { profile, name, host: hosts, 'trust-domain': trustDomain }: LeafNames,
): Promise<GeneralName[]> {
  const { hostName, networkUri, spiffeUri } = await import('@myelin/identity/x509')
  const names = hosts.map(hostName)
  if (profile === 'server') return names
  if (profile !== 'spiffe') return [...names, { kind: 'uri', value: networkUri(network) }]
  if (trustDomain === undefined)
    throw usageError('--profile spiffe needs a domain; add --trust-domain DOMAIN')
  return [...names, { kind: 'uri', value: spiffeUri({ trustDomain, network, agent: name }) }]
}
