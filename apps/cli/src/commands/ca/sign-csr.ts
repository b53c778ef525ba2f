// myelin ca sign-csr: signs a certificate request that another program created.

import { writeFile } from 'node:fs/promises'
import { CliError, defineCommand, durationOption, numberOption } from '@myelin/command'
import {
  capabilitiesFrom,
  capabilityOption,
  readPemFile,
} from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import {
  altNamesFor,
  leafLifetimeMsMax,
  leafOptions,
  leafProfiles,
  profileFrom,
} from '../../authority/authority-subject.ts'

const issuerLifetimeMsMax = 30 * 365 * 86_400_000

export const caSignCsr = defineCommand({
  name: 'ca sign-csr',
  summary: 'Sign a certificate request, whose sender keeps the private key.',
  details: [
    'Prints the certificate and its chain as PEM. Any tool can create the request, as in: openssl req -new -newkey ed25519 -nodes -keyout lab-7.key -subj /CN=lab-7 -out lab-7.csr. The request must be signed with its own key. The certificate gets the names in the request and those of --host, and the capabilities of --can.',
    'With --profile intermediate it signs a request of "myelin ca intermediate --request", for an authority that runs elsewhere.',
  ],
  options: {
    ...leafOptions,
    profile: {
      kind: 'text',
      value: 'NAME',
      values: [...leafProfiles, 'intermediate'],
      describes: 'Profile: agent (default), spiffe, client, server or intermediate.',
    },
    'path-length': {
      kind: 'text',
      value: 'NUMBER',
      describes: 'For intermediate: number of authorities allowed below it (default 0).',
    },
    out: {
      kind: 'text',
      value: 'FILE',
      describes: 'Write the chain to this file instead of the standard output.',
    },
    ...capabilityOption,
    ...authorityOptions,
  },
  operands: { file: { describes: 'The request as a PEM file, or - for the standard input.' } },
  examples: [
    'myelin ca sign-csr lab-7.csr --can forward-propagation',
    'myelin ca sign-csr europe.csr --profile intermediate > europe.pem',
  ],
  run: async ({ options, operands, environment, output, signal }) => {
    const { decodeCertificateRequest, decodePem, encodePem, nameText, pemProblem } = await import(
      '@myelin/identity/x509'
    )
    const { nameFieldsOf } = await import('@myelin/authority')
    const text = await readPemFile(operands.file)
    const blocks = decodePem('CERTIFICATE REQUEST', text, 1)
    if (!blocks.ok) {
      const question = { label: 'CERTIFICATE REQUEST', path: operands.file, blocksMax: 1 } as const
      throw new CliError('CLI_INPUT', `${operands.file} ${pemProblem(text, question)}`)
    }
    const request = decodeCertificateRequest(blocks.value[0] as Uint8Array)
    if (!request.ok) throw await refused(request.fault)
    const subject = nameFieldsOf(request.value.subject)
    if (subject === undefined) throw await refused('name_malformed')
    await using opened = await openAuthority({ options, environment, output, signal })
    const { authority } = opened
    const capabilities = capabilitiesFrom(options.can)
    const sign = async (): Promise<readonly Uint8Array[]> => {
      if (options.profile === 'intermediate') {
        const parent = options.issuer ?? 'root'
        const above = authority.issuers.active(parent)
        return authority.signIssuerRequest(request.value, {
          profile: 'intermediate',
          algorithm: request.value.keyAlgorithm,
          subject,
          parent,
          lifetimeMs:
            durationOption('lifetime', options.lifetime, issuerLifetimeMsMax) ??
            issuerLifetimeMsMax / 6,
          capabilities: capabilities ?? above?.ceiling ?? 0,
          pathLength: numberOption('path-length', options['path-length'], { min: 0, max: 16 }) ?? 0,
          policy: options.host.length > 0 ? { hosts: options.host } : {},
        })
      }
      const profile = profileFrom(options.profile)
      const name = subject.commonName ?? ''
      const own = request.value.subjectAltNames ?? []
      const added = await altNamesFor(authority, { ...options, profile, name })
      const issued = await authority.issue({
        issuer: options.issuer,
        profile,
        subject,
        altNames: [...own, ...added.filter((name) => !own.some((one) => one.value === name.value))],
        publicKey: request.value.publicKey,
        capabilities: profile === 'server' ? undefined : (capabilities ?? 0),
        lifetimeMs: durationOption('lifetime', options.lifetime, leafLifetimeMsMax),
      })
      if (!issued.ok) throw await refused(issued.fault)
      return issued.value.chain
    }
    const chain = (await sign()).map((one) => encodePem('CERTIFICATE', one)).join('')
    if (options.out !== undefined) await writeFile(options.out, chain)
    const subjectShown = nameText(request.value.subject)
    output.result({ subject: subjectShown, chain, file: options.out ?? null }, () => [
      options.out === undefined ? chain.trimEnd() : `${subjectShown}: ${options.out}`,
    ])
    return 0
  },
})
