// myelin ca token: creates a token with which one new agent fetches a certificate.

import type { TokenOptions } from '@myelin/authority'
import { defineCommand, durationOption, printable, usageError } from '@myelin/command'
import { attestationFrom, attestedOptions } from '../../authority/attested-options.ts'
import {
  capabilitiesFrom,
  capabilityOption,
  readTextFile,
} from '../../authority/authority-arguments.ts'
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
    names: {
      kind: 'text',
      value: 'FILE',
      describes: 'Create a token for each line of this file, or of the standard input with -.',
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
    'myelin ca token --names names.txt --at https://127.0.0.1:8443 --good-for 1d',
    'myelin ca token --list',
  ],
  run: async ({ options, operands, environment, output, signal }) => {
    const { name } = operands
    if (options.list || options.withdraw !== undefined) {
      if ((name ?? options.names) !== undefined)
        throw usageError('--list and --withdraw take no NAME')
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
    const names = await namesFrom(name, options.names)
    const { at } = options
    if (at === undefined || !/^https:\/\/[^\s/?#@]+$/.test(at))
      throw usageError('the address of the authority is missing; add --at https://HOST:PORT')
    const profile = profileFrom(options.profile)
    const attested = await attestationFrom(options)
    await using opened = await openAuthority({ options, environment, output, signal })
    const { authority } = opened
    const wishFor = async (name: string): Promise<TokenOptions> => ({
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
    const made = await authority.tokens.createAll(await Promise.all(names.map(wishFor)))
    if (!made.ok) throw await refused(made.fault)
    const tokens = made.value.map(({ text, expiresMs }, i) => ({
      token: text,
      name: names[i] as string,
      expires: new Date(expiresMs).toISOString(),
    }))
    const first = tokens[0] as (typeof tokens)[number]
    if (name !== undefined) output.result(first, () => [first.token])
    else output.result({ tokens }, () => tokens.map((one) => `${printable(one.name)} ${one.token}`))
    if (!output.isJson) {
      output.note(`valid for one certificate, for ${name ?? 'each name'}, until ${first.expires}`)
      output.note(
        'On the other machine, run "myelin enrol -" for an agent, or "myelin ca enrol -" to get files.',
      )
    }
    return 0
  },
})

/** Returns at least one name. */
async function namesFrom(name: string | undefined, file: string | undefined): Promise<string[]> {
  if (file === undefined) {
    if (name === undefined) throw usageError('NAME is missing; name the agent, such as lab-7')
    return [name]
  }
  if (name !== undefined) throw usageError('give either NAME or --names')
  const lines = (await readTextFile(file)).split('\n').map((line) => line.trim())
  const names = lines.filter((line) => line !== '')
  if (names.length === 0) throw usageError('--names has no names; write one on each line')
  if (new Set(names).size < names.length)
    throw usageError('--names has a name twice; give each agent its own')
  return names
}
