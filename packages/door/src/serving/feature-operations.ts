// Carries out the operations that features declare for the door.

import type { ChannelOperation, DoorMessage, DoorOperation } from '@myelin/feature'
import { type DoorFrame, json, op } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { endWith, openChannel } from './incoming.ts'
import { Inflow } from './inflow.ts'
import type { Answer } from './outgoing.ts'
import type { PermittedOperation } from './permitted.ts'
import type { ProgramParts } from './program-parts.ts'

export async function runDeclared(
  { operation, use }: PermittedOperation,
  frame: DoorFrame,
  parts: ProgramParts,
): Promise<Answer | undefined> {
  if (isChannel(operation)) return void (await feed(operation, use, frame, parts))
  return json(await use((running) => operation.answer(frame, running)))
}

function isChannel(operation: DoorOperation<object>): operation is ChannelOperation<object> {
  return 'channel' in operation
}

/** Gives the program messages one after the other. Each is kept until it is answered. */
async function feed(
  operation: ChannelOperation<object>,
  use: PermittedOperation['use'],
  frame: DoorFrame,
  parts: ProgramParts,
): Promise<void> {
  const { id } = frame
  const { credit } = readOptions('channel', frame.options, operation.name)
  await use((running, permitted) => {
    const read = operation.channel(frame, running)
    const stop = new AbortController()
    const inflow = new Inflow(credit, parts.write)
    openChannel(id, inflow, parts, { ...permitted, [Symbol.dispose]: () => stop.abort() })
    const give = async ({ peer, type, payload, options }: DoorMessage) => {
      const message = { op: op.message, id, peer, type, options: JSON.stringify(options), payload }
      await parts.questions.ask(message, inflow, permitted)
    }
    const signal = AbortSignal.any([parts.signal, stop.signal])
    void endWith(read({ signal, give }), id, inflow, parts)
  })
}
