// myelin ca crl: the revocation list of an issuer.

import { writeFile } from 'node:fs/promises'
import { CliError, defineCommand } from '@myelin/command'
import { authorityOptions, authorityWords, openAuthority } from '../../authority/authority-home.ts'

export const caCrl = defineCommand({
  name: 'ca crl',
  summary: 'Print the revocation list of an issuer, renewed if it is due.',
  details: [
    'For an offline root, create its list at least once a month where its key is. Then add the list to the authority that serves it with "myelin ca import".',
  ],
  options: {
    new: { kind: 'flag', describes: 'Create a new list even if the last one is still valid.' },
    out: {
      kind: 'text',
      value: 'FILE',
      describes: 'Write the list to this file instead of the standard output.',
    },
    ...authorityOptions,
  },
  operands: { issuer: { describes: 'Label of the issuer (default root-1).', optional: true } },
  examples: ['myelin ca crl europe-1 | openssl crl -noout -text', 'myelin ca crl root-1 --new'],
  run: async ({ options, operands, environment, output }) => {
    await using opened = await openAuthority({ options, environment })
    opened.authority.requireConfirmed()
    const { authority } = opened
    const root = authority.issuers.all().find((one) => one.family === 'root' && !one.distrustedMs)
    const { issuer: label = root?.label ?? 'root-1' } = operands
    const issuer = authority.issuers.byLabel(label)
    if (issuer === undefined)
      throw new CliError(
        'CLI_AUTHORITY',
        `there is no issuer "${label}"; list them with "myelin ca show${authorityWords(options)}"`,
      )
    const isDue = options.new || authority.lists.isDue(issuer, Date.now())
    const key = isDue ? await authority.issuers.keyOf(label) : undefined
    const list = key ? await authority.lists.publish(issuer, key) : authority.lists.newest(label)
    if (list === undefined)
      throw new CliError(
        'CLI_AUTHORITY',
        `there is neither a key nor a revocation list of ${label} here; create the list where its key is, then run "myelin ca import"`,
      )
    const { encodePem } = await import('@myelin/identity/x509')
    const text = encodePem('X509 CRL', list.encoded)
    if (options.out !== undefined) await writeFile(options.out, text)
    const nextUpdate = new Date(list.nextUpdateMs).toISOString()
    const document = { issuer: label, number: list.number, nextUpdate, list: text }
    output.result(document, () => [
      options.out === undefined
        ? text.trimEnd()
        : `wrote list ${list.number} of ${label} to ${options.out}`,
    ])
    return 0
  },
})
