// myelin ca ocsp: creates the signed OCSP answer about one certificate, as the responder would give it.

import { writeFile } from 'node:fs/promises'
import { defineCommand } from '@myelin/command'
import { serialNumberFrom } from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'

export const caOcsp = defineCommand({
  name: 'ca ocsp',
  summary: 'Show whether a certificate is revoked, as a signed OCSP answer.',
  options: {
    out: {
      kind: 'text',
      value: 'FILE',
      describes: 'Write the signed answer to this file (DER), for a server that staples it.',
    },
    ...authorityOptions,
  },
  operands: { certificate: { describes: 'Serial number or PEM file.' } },
  examples: ['myelin ca ocsp lab-7.pem', 'myelin ca ocsp web.pem --out web.ocsp'],
  run: async ({ options, operands, environment, output }) => {
    const serialNumber = await serialNumberFrom(operands.certificate)
    await using opened = await openAuthority({ options, environment })
    opened.authority.requireConfirmed()
    const answer = await opened.authority.ocsp.staple(serialNumber)
    if (!answer.ok) throw await refused(answer.fault)
    const { encoded, status, nextUpdateMs } = answer.value
    if (options.out !== undefined) await writeFile(options.out, encoded)
    const until = new Date(nextUpdateMs).toISOString()
    const reason = status.kind === 'revoked' ? status.reason : null
    const document = { status: status.kind, reason, until, file: options.out ?? null }
    output.result(document, () => [
      `${status.kind}${reason === null ? '' : ` (${reason})`}`,
      ...(options.out === undefined ? [] : [`${options.out}, valid until ${until}`]),
    ])
    return 0
  },
})
