// myelin version: shows the versions in use.

import { ownVersion } from '@myelin/base'
import { alignColumns, defineCommand } from '@myelin/command'

export const version = defineCommand({
  name: 'version',
  summary: 'Show the versions of Myelin, Node.js and OpenSSL.',
  examples: ['myelin version', 'myelin version --json'],
  run: ({ output }) => {
    const { node, openssl } = process.versions
    const document = { name: 'myelin', version: ownVersion(), node, openssl }
    const { name, version, ...runtime } = document
    output.result(document, () => alignColumns([[name, version], ...Object.entries(runtime)]))
    return 0
  },
})
