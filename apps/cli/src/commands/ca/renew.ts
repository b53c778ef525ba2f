// myelin ca renew: creates a new key and certificate with the names and capabilities of an old one.

import { dirname } from 'node:path'
import { defineCommand } from '@myelin/command'
import {
  algorithmFrom,
  algorithmOption,
  serialNumberFrom,
} from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import { showIssued, writeIssued } from '../../authority/issued-files.ts'

export const caRenew = defineCommand({
  name: 'ca renew',
  summary: 'Replace a certificate and its key; names and capabilities stay.',
  details: [
    'Overwrites FILE and the key beside it. The old certificate stays valid until it expires, so nothing is interrupted. Agents that enrolled with a token renew their certificates themselves.',
  ],
  options: { ...algorithmOption, ...authorityOptions },
  operands: {
    file: { describes: 'The certificate that "myelin ca issue" wrote, such as lab-7.pem.' },
  },
  examples: ['myelin ca renew lab-7.pem'],
  run: async ({ options, operands, environment, output, signal }) => {
    const { file } = operands
    const serialNumber = await serialNumberFrom(file)
    const { MemoryKey } = await import('@myelin/identity')
    await using opened = await openAuthority({ options, environment, output, signal })
    using key = MemoryKey.generate(algorithmFrom(options.algorithm, 'ecdsa-p256'))
    const { publicKey } = key
    const issued = await opened.authority.renew(serialNumber, { publicKey })
    if (!issued.ok) throw await refused(issued.fault)
    const name = file.replace(/^.*[\\/]/, '').replace(/\.pem$/, '')
    const files = await writeIssued(issued.value, { folder: dirname(file), name, key })
    await showIssued(output, issued.value, files)
    return 0
  },
})
