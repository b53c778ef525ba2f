// Serves Maelstrom over the standard input and output, for `myelin maelstrom-node`.

import { createInterface } from 'node:readline'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type Output, printable } from '@myelin/command'
import { MaelstromNode, readMessage } from './index.ts'

export async function serveNode(output: Output): Promise<void> {
  await using node = new MaelstromNode({
    clock: systemClock,
    random: systemRandom,
    send: (message) => output.record(message, () => JSON.stringify(message)),
  })
  for await (const line of createInterface({ input: process.stdin })) {
    const message = readMessage(line)
    if (message === undefined) output.note(`this line is no message: ${printable(line)}`)
    else node.receive(message)
  }
}
