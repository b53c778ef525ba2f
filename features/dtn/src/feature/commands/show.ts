// myelin bundle show: one bundle, block by block.

import { agentOptions, alignColumns, defineCommand, printable } from '@myelin/command'
import type { BundleMethods } from '../protocol.ts'

export const bundleShow = defineCommand({
  name: 'bundle show',
  summary: 'Show one bundle, block by block.',
  options: agentOptions,
  operands: { id: { describes: 'The id that "myelin bundle list" shows, in quotes.' } },
  examples: ['myelin bundle show "dtn://rover/ 850000000000 0"'],
  run: async ({ operands, options, host, output, signal }) => {
    const { blockTypes, decodeBundle } = await import('../../index.ts')
    await using control = await host.openAgent<BundleMethods>(options)
    const { bundle, bytes } = await control.call('bundle-show', { id: operands.id }, signal)
    const decoded = decodeBundle(bytes)
    const names = new Map<number, string>(
      Object.entries(blockTypes).map(([name, type]) => [type, name]),
    )
    const blocks = (decoded.ok ? decoded.value.blocks : []).map(({ type, number, data }) => {
      return { number, type: names.get(type) ?? String(type), bytes: data.length }
    })
    output.result({ ...bundle, blocks, encoded: bytes }, function* () {
      const { id, destination, from, copies, arrivedMs, expiresMs } = bundle
      yield* alignColumns([
        ['bundle', printable(id)],
        ['for', printable(destination)],
        ['came from', printable(from)],
        ['copies', String(copies)],
        ['here since', new Date(arrivedMs).toISOString()],
        ['until', new Date(expiresMs).toISOString()],
      ])
      yield* alignColumns([
        ['BLOCK', 'TYPE', 'BYTES'],
        ...blocks.map(({ number, type, bytes: length }) => [String(number), type, String(length)]),
      ])
    })
    return 0
  },
})
