// myelin ca issue: creates a key and a certificate for an agent, or certifies the key that an agent has.

import { defineCommand, durationOption, usageError } from '@myelin/command'
import {
  algorithmFrom,
  algorithmOption,
  capabilitiesFrom,
  capabilityOption,
} from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import {
  altNamesFor,
  leafLifetimeMsMax,
  leafOptions,
  profileFrom,
} from '../../authority/authority-subject.ts'
import { claimFiles, showIssued, writeIssued } from '../../authority/issued-files.ts'

export const caIssue = defineCommand({
  name: 'ca issue',
  summary: 'Issue a certificate for an agent.',
  details: [
    'Writes NAME.key and NAME.pem, which holds the certificate and its chain. With --agent it certifies the key that the agent has already and creates no new one.',
    'The agent gets the capabilities that you name with --can, and none by default.',
  ],
  options: {
    agent: {
      kind: 'text',
      value: 'ID',
      describes: 'Certify the own key of this agent: 12D3KooW…',
    },
    out: { kind: 'text', value: 'DIR', describes: 'Folder for the files (default: this one).' },
    ...leafOptions,
    ...capabilityOption,
    ...algorithmOption,
    ...authorityOptions,
  },
  operands: { name: { describes: 'Name in the certificate, such as lab-7.' } },
  examples: [
    'myelin ca issue lab-7 --can forward-propagation',
    'myelin ca issue web --profile server --host www.example.org',
    'myelin ca issue lab-7 --profile spiffe --trust-domain example.org --can all',
  ],
  run: async ({ options, operands, environment, output, signal }) => {
    const { name } = operands
    const profile = profileFrom(options.profile)
    const { MemoryKey, readAgentId, publicKeyOf } = await import('@myelin/identity')
    const { encodeSpki } = await import('@myelin/crypto')
    const agent = readAgentId(options.agent ?? '')
    if (options.agent !== undefined && !agent?.ok)
      throw usageError(
        '--agent is not an agent id; copy all of its 52 characters, starting with 12D3KooW',
      )
    const algorithm = algorithmFrom(options.algorithm, 'ecdsa-p256')
    const folder = options.out ?? '.'
    using _ = claimFiles({ folder, name })
    await using opened = await openAuthority({ options, environment, output, signal })
    const { authority } = opened
    using key = agent === undefined ? MemoryKey.generate(algorithm) : undefined
    const issued = await authority.issue({
      issuer: options.issuer,
      profile,
      subject: { commonName: name },
      altNames: await altNamesFor(authority, { ...options, profile, name }),
      publicKey: agent?.ok
        ? encodeSpki('ed25519', publicKeyOf(agent.value))
        : (key?.publicKey ?? new Uint8Array(0)),
      capabilities: profile === 'server' ? undefined : (capabilitiesFrom(options.can) ?? 0),
      lifetimeMs: durationOption('lifetime', options.lifetime, leafLifetimeMsMax),
    })
    if (!issued.ok) throw await refused(issued.fault)
    const files = await writeIssued(issued.value, { folder, name, key })
    await showIssued(output, issued.value, files)
    return 0
  },
})
