// myelin ca token: creates a token with which one new agent fetches a certificate.

import { defineCommand, durationOption, usageError } from '@myelin/command'
import { attestationFrom, attestedOptions } from '../../authority/attested-options.ts'
import { capabilitiesFrom, capabilityOption } from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import {
  altNamesFor,
  leafLifetimeMsMax,
  leafOptions,
  profileFrom,
} from '../../authority/authority-subject.ts'
import { listOrWithdraw, openTokenOptions } from '../../open-tokens.ts'

const goodForMsMax = 30 * 86_400_000

export const caToken = defineCommand({
  name: 'ca token',
  summary: 'Create a token with which one new agent gets a certificate.',
  details: [
    'The token on the standard output is a secret, so send it over a channel that you trust. It names the authority and its root, so the agent needs to trust nothing else. The certificate gets only the names and capabilities that you give here.',
  ],
  options: {
    at: {
      kind: 'text',
      value: 'URL',
      describes: 'HTTPS address of "myelin ca serve", such as https://ca.example.org:8443.',
    },
    'good-for': {
      kind: 'text',
      value: 'TIME',
      describes: 'How long the token is valid (default 1h).',
    },
    ...leafOptions,
    ...capabilityOption,
    ...attestedOptions,
    ...openTokenOptions,
    ...authorityOptions,
  },
  operands: {
    name: { describes: 'Name of the agent in the certificate, such as lab-7.', optional: true },
  },
  examples: [
    'myelin ca token lab-7 --at https://127.0.0.1:8443 --can forward-propagation',
    'myelin ca token --list',
  ],
  run: async ({ options, operands, environment, output, signal }) => {
    const { name } = operands
    if (options.list || options.withdraw !== undefined) {
      if (name !== undefined) throw usageError('--list and --withdraw take no NAME')
      await using opened = await openAuthority({ options, environment, output, signal })
      const { tokens } = opened.authority
      const book = {
        list: () => tokens.list(),
        withdraw: (id: string) => tokens.withdraw(id),
        describe: (token: { name: string }) => token.name,
        removal: 'myelin ca revoke NAME',
      }
      return await listOrWithdraw(options, book, output)
    }
    if (name === undefined) throw usageError('NAME is missing; name the agent, such as lab-7')
    const { at } = options
    if (at === undefined || !/^https:\/\/[^\s/?#@]+$/.test(at))
      throw usageError('the address of the authority is missing; add --at https://HOST:PORT')
    const profile = profileFrom(options.profile)
    const attested = await attestationFrom(options)
    await using opened = await openAuthority({ options, environment, output, signal })
    const { authority } = opened
    const token = await authority.tokens.create({
      grant: {
        issuer: options.issuer,
        profile,
        subject: { commonName: name },
        altNames: await altNamesFor(authority, { ...options, profile, name }),
        capabilities: profile === 'server' ? undefined : (capabilitiesFrom(options.can) ?? 0),
        lifetimeMs: durationOption('lifetime', options.lifetime, leafLifetimeMsMax),
      },
      url: at,
      attested,
      lifetimeMs: durationOption('good-for', options['good-for'], goodForMsMax),
    })
    if (!token.ok) throw await refused(token.fault)
    const { text, expiresMs } = token.value
    const expires = new Date(expiresMs).toISOString()
    output.result({ token: text, name, expires }, () => [text])
    if (!output.isJson) {
      output.note(`valid for one certificate, for ${name}, until ${expires}`)
      output.note(
        'On the other machine, run "myelin enrol -" for an agent, or "myelin ca enrol -" to get files.',
      )
    }
    return 0
  },
})
