// myelin ca intermediate: creates an authority below the root, which signs agents.

import {
  alignColumns,
  defineCommand,
  durationOption,
  numberOption,
  printable,
} from '@myelin/command'
import {
  algorithmFrom,
  algorithmOption,
  capabilitiesFrom,
  capabilityOption,
  capabilityWords,
} from '../../authority/authority-arguments.ts'
import {
  authorityHomeByDefault,
  authorityOptions,
  authorityWords,
  openAuthority,
} from '../../authority/authority-home.ts'
import { authorityKeyOptions } from '../../authority/authority-keys.ts'
import { hasMembers } from '../../authority/authority-members.ts'
import { leafLifetimeMsMax } from '../../authority/authority-subject.ts'

const lifetimeMsMax = 30 * 365 * 86_400_000

export const caIntermediate = defineCommand({
  name: 'ca intermediate',
  summary: 'Create an authority below the root, which signs agents.',
  details: [
    'Its limits are part of its certificate, so every verifier enforces them: hosts as name constraints, the capabilities that it may grant, and the path length.',
    'If the root is offline, create a request with --request. Sign it where the root is with "myelin ca sign-csr FILE --profile intermediate", then import the answer here with "myelin ca import FILE".',
  ],
  options: {
    parent: { kind: 'text', value: 'NAME', describes: 'Issuer that signs it (default root).' },
    title: {
      kind: 'text',
      value: 'TEXT',
      describes: 'Name of the authority (default Myelin NAME).',
    },
    organization: {
      kind: 'text',
      value: 'TEXT',
      describes: 'Sign only certificates of this organization.',
    },
    host: {
      kind: 'text',
      value: 'HOST',
      repeats: true,
      describes: 'Sign only this host and its subdomains (default: all hosts).',
    },
    lifetime: { kind: 'text', value: 'TIME', describes: 'How long it is valid (default 1825d).' },
    'leaf-lifetime': {
      kind: 'text',
      value: 'TIME',
      describes: 'Longest validity of certificates that it signs (default: as their profile says).',
    },
    'path-length': {
      kind: 'text',
      value: 'NUMBER',
      describes: 'Number of authorities allowed between it and an agent (default 0).',
    },
    request: {
      kind: 'flag',
      describes: 'Print a certificate request for an authority elsewhere to sign.',
    },
    url: { kind: 'text', value: 'URL', describes: 'With --request, as for "myelin ca init".' },
    network: { kind: 'text', value: 'UUID', describes: 'With --request, as for "myelin ca init".' },
    ...capabilityOption,
    ...algorithmOption,
    ...authorityKeyOptions,
    ...authorityOptions,
  },
  operands: { name: { describes: 'A short name, such as europe.' } },
  examples: [
    'myelin ca intermediate europe',
    'myelin ca intermediate lab --host lab.example.org --can forward-propagation --can hebbian-learning',
    'myelin ca intermediate europe --request > europe.csr',
  ],
  run: async ({ options, operands, environment, output, signal }) => {
    const { name } = operands
    const isShared = hasMembers(options.ca ?? authorityHomeByDefault)
    const algorithm = algorithmFrom(options.algorithm, isShared ? 'ed25519' : 'ecdsa-p256')
    const { certificateProfiles, encodePem, nameText } = await import('@myelin/identity/x509')
    const { allCapabilities, capabilityText } = await import('@myelin/identity')
    const lifetimeMsMaxOfLeaves = durationOption(
      'leaf-lifetime',
      options['leaf-lifetime'],
      leafLifetimeMsMax,
    )
    const { organization, title = `Myelin ${name}`, host } = options
    const settings = {
      profile: 'intermediate',
      subject: { ...(organization && { organization }), commonName: title },
      algorithm,
      lifetimeMs:
        durationOption('lifetime', options.lifetime, lifetimeMsMax) ??
        certificateProfiles.intermediate.lifetimeMs,
      pathLength: numberOption('path-length', options['path-length'], { min: 0, max: 16 }) ?? 0,
      policy: {
        ...(organization && { organization }),
        ...(host.length > 0 && { hosts: host }),
        ...(lifetimeMsMaxOfLeaves && { lifetimeMsMax: lifetimeMsMaxOfLeaves }),
      },
    } as const
    const wanted = capabilitiesFrom(options.can)
    if (options.request) {
      const { url, network, set } = options
      const wishes = { url, network, set, mayCreate: true }
      await using opened = await openAuthority({ options, environment, output, signal, ...wishes })
      const capabilities = wanted ?? allCapabilities
      const request = await opened.authority.requestIssuer(name, { ...settings, capabilities })
      const text = encodePem('CERTIFICATE REQUEST', request)
      output.result({ request: text }, () => [text.trimEnd()])
      return 0
    }
    await using opened = await openAuthority({
      options,
      environment,
      output,
      signal,
      set: options.set,
    })
    const { authority } = opened
    const { parent = 'root' } = options
    // By default it has the organization of its parent and may grant what its parent may grant.
    const above = authority.issuers.active(parent)
    const capabilities = wanted ?? above?.ceiling ?? allCapabilities
    const inherited = above?.settings.subject.organization
    const subject = { ...(inherited && { organization: inherited }), ...settings.subject }
    const issuer = await authority.createIssuer(name, {
      ...settings,
      subject,
      capabilities,
      parent,
    })
    const { certificate, label, ceiling } = issuer
    const document = {
      issuer: label,
      subject: nameText(certificate.subject),
      parent,
      capabilities: capabilityText(ceiling),
      hosts: host,
      notAfter: new Date(certificate.notAfterMs).toISOString(),
    }
    output.result(document, () => [
      ...alignColumns([
        ['issuer', label],
        ['subject', printable(document.subject)],
        ['signed by', parent],
        ['may grant', capabilityWords(ceiling)],
        ['signs hosts', host.length > 0 ? `${host.join(', ')} and subdomains` : 'all'],
        ['valid until', document.notAfter.slice(0, 10)],
      ]),
      '',
      `Next, sign a certificate for an agent: myelin ca issue lab-7${authorityWords(options)}`,
    ])
    return 0
  },
})
