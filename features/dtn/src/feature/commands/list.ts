// myelin bundle list: lists the bundles that wait here for a connection.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { BundleMethods } from '../protocol.ts'

export const bundleList = defineCommand({
  name: 'bundle list',
  summary: 'List the bundles that are stored here, for this agent or others.',
  options: agentOptions,
  examples: ['myelin bundle list', 'myelin bundle list --json'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<BundleMethods>(options)
    const listed = await control.call('bundles', {}, signal)
    output.result(listed, function* () {
      const { node, neighbours, bundles, counts } = listed
      yield `${node}: ${neighbours.length} neighbours, ${counts.delivered} bundles delivered here`
      if (bundles.length === 0) return
      const rows = bundles.map(({ id, destination, bytes, expiresMs }) => [
        printable(id),
        printable(destination),
        String(bytes),
        new Date(expiresMs).toISOString(),
      ])
      yield* output.table([['BUNDLE', 'FOR', 'BYTES', 'UNTIL'], ...rows], {
        whole: 'BUNDLE',
      })
    })
    return 0
  },
})
