// myelin ca init: creates a certificate authority with its root.

import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  agentOptions,
  alignColumns,
  CliError,
  defineCommand,
  durationOption,
} from '@myelin/command'
import {
  algorithmFrom,
  algorithmOption,
  capabilitiesFrom,
  capabilityOption,
} from '../../authority/authority-arguments.ts'
import {
  authorityHomeByDefault,
  authorityOptions,
  authorityWords,
  openAuthority,
} from '../../authority/authority-home.ts'
import { authorityKeyOptions } from '../../authority/authority-keys.ts'
import { foundAuthority, registerFiles } from '../../authority/authority-members.ts'
import { keyReaders } from '../../keys/key-readers.ts'

const dayMs = 86_400_000
const lifetimeMsMax = 30 * 365 * dayMs

export const caInit = defineCommand({
  name: 'ca init',
  summary: 'Create a certificate authority: its root key and certificate.',
  details: [
    'If MYELIN_PASSPHRASE is set, it encrypts the keys, and every later command needs it. The root certificate is written to root.pem in the same folder. Give that file to all who are to trust the authority.',
    'The root signs intermediate authorities, and these sign agents. The next step is "myelin ca intermediate". To keep the root offline, create it in a folder of its own and read "myelin ca intermediate --help".',
    'With --members, no machine ever has a whole key. The agents of all members have to run, and their operators approve with "myelin ca approve". Revocation and renewal need no approval.',
  ],
  options: {
    name: {
      kind: 'text',
      value: 'TEXT',
      describes: 'Name of the authority (default Myelin Root).',
    },
    organization: {
      kind: 'text',
      value: 'TEXT',
      describes: 'Organization that the authority belongs to.',
    },
    url: {
      kind: 'text',
      value: 'URL',
      describes:
        'Address at which "myelin ca serve" will answer, such as http://ca.example.org:8080.',
    },
    network: {
      kind: 'text',
      value: 'UUID',
      describes: 'Network whose agents get certificates (default: a new one).',
    },
    lifetime: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long the root is valid (default 3650d).',
    },
    members: {
      kind: 'text',
      value: 'NAMES',
      describes: 'Share the keys between this agent and these, such as bob,cem.',
    },
    threshold: {
      kind: 'text',
      value: 'NUMBER',
      describes: 'How many members sign together; at least 2.',
    },
    home: { ...agentOptions.home, describes: 'With --members: the folder of this agent.' },
    ...capabilityOption,
    ...algorithmOption,
    ...authorityKeyOptions,
    ...authorityOptions,
  },
  examples: [
    'myelin ca init',
    'myelin ca init --organization Example --url http://ca.example.org:8080',
    'myelin ca init --ca ./root --algorithm ml-dsa-87',
    'myelin ca init --members bob,cem --threshold 2',
    'myelin ca init --set keys.provider=pkcs11 --set keys.modulePath=/usr/lib/softhsm/libsofthsm2.so',
  ],
  run: async ({ options, environment, output, signal }) => {
    const isShared = options.members !== undefined || options.threshold !== undefined
    const home = options.ca ?? authorityHomeByDefault
    const algorithm = algorithmFrom(options.algorithm, isShared ? 'ed25519' : 'ecdsa-p384')
    const { certificateProfiles, encodePem } = await import('@myelin/identity/x509')
    const { allCapabilities, capabilityText } = await import('@myelin/identity')
    const lifetimeMs =
      durationOption('lifetime', options.lifetime, lifetimeMsMax) ??
      certificateProfiles.root.lifetimeMs
    const capabilities = capabilitiesFrom(options.can) ?? allCapabilities
    if (existsSync(join(home, 'register.sqlite'))) {
      const mend = `use it with "myelin ca show${authorityWords(options)}", or name another folder with --ca`
      throw new CliError('CLI_HOME', `there is a certificate authority in ${home} already; ${mend}`)
    }
    const { url, organization, name = 'Myelin Root' } = options
    const settings = {
      profile: 'root',
      subject: { ...(organization && { organization }), commonName: name },
      algorithm,
      lifetimeMs,
      capabilities,
      policy: {},
    } as const
    await using undo = new AsyncDisposableStack()
    if (isShared) {
      const founder = { ...options, config: [] }
      await foundAuthority(home, { options: founder, environment, settings, output, signal })
      // A member may stop before the root exists, and a folder without one would block the next try.
      for (const file of registerFiles) undo.defer(() => rm(join(home, file), { force: true }))
    }
    await using opened = await openAuthority({
      options,
      environment,
      mayCreate: true,
      url,
      network: options.network,
      set: options.set,
    })
    const { authority, isSealed, provider } = opened
    const { network } = authority
    const root = await authority.createIssuer('root', settings)
    undo.move()
    const file = join(home, 'root.pem')
    await writeFile(file, encodePem('CERTIFICATE', root.certificate.encoded))
    await writeFile(join(home, '.gitignore'), '*\n', { flag: 'wx' }).catch(() => {})
    const { certificateFingerprint } = await import('@myelin/authority')
    const document = {
      issuer: root.label,
      home,
      root: file,
      fingerprint: certificateFingerprint(root.certificate),
      network,
      url: url ?? null,
      capabilities: capabilityText(capabilities),
      notAfter: new Date(root.certificate.notAfterMs).toISOString(),
      provider,
      isSealed,
    }
    const unaddressed = isShared ? 'certificates' : 'certificates from "myelin ca issue"'
    output.result(document, () => [
      ...alignColumns([
        ['issuer', document.issuer],
        ['certificate', file],
        ['fingerprint', document.fingerprint],
        ['valid until', document.notAfter.slice(0, 10)],
        ['network', network],
        ['keys', provider === 'file' ? `${home} (${isSealed ? sealed : open})` : provider],
        [
          'address',
          url ?? `none; ${unaddressed} will not say where to check revocation. Set it with --url.`,
        ],
      ]),
      '',
      `Next, create the authority that signs agents: myelin ca intermediate europe${authorityWords(options)}`,
    ])
    return 0
  },
})

const sealed = 'encrypted with MYELIN_PASSPHRASE, which every command needs'
const open = `not encrypted, ${keyReaders}; set MYELIN_PASSPHRASE to encrypt them`
