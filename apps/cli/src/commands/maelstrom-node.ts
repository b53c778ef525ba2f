// myelin maelstrom-node: a node for Maelstrom, which tests distributed systems.

import { defineCommand, type Output } from '@myelin/command'
import { importFromLab } from '../lab.ts'

export const maelstromNode = defineCommand({
  name: 'maelstrom-node',
  summary: 'Serve as a node in tests by Maelstrom.',
  details: [
    'Maelstrom starts this command and talks to it over the standard input and output. The workloads are echo, unique-ids, broadcast, g-set and lin-kv.',
    'It needs a clone of the repository.',
  ],
  examples: ['myelin maelstrom-node'],
  run: async ({ output }) => {
    type Maelstrom = { serveNode(output: Output): Promise<void> }
    const { serveNode } = await importFromLab<Maelstrom>(
      'maelstrom/src/command.ts',
      'maelstrom-node',
    )
    await serveNode(output)
    return 0
  },
})
