// Carries out the operations that features declare for the door.

import { sleep } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { ChannelOperation, DoorMessage, ReaderOperation } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { programGone } from '../protocol/door-faults.ts'
import { type DoorFrame, json, op } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { endWith, feedReader, openChannel } from './incoming.ts'
import { Inflow } from './inflow.ts'
import type { Answer } from './outgoing.ts'
import type { PermittedOperation } from './permitted.ts'
import type { ProgramParts } from './program-parts.ts'

export async function runDeclared(
  { operation, use }: PermittedOperation,
  frame: DoorFrame,
  parts: ProgramParts,
): Promise<Answer | undefined> {
  if ('reader' in operation) return void (await read(operation, use, frame, parts))
  if ('channel' in operation) return void (await feed(operation, use, frame, parts))
  return json(await use((running) => operation.answer(frame, running)))
}

async function read(
  operation: ReaderOperation<object>,
  use: PermittedOperation['use'],
  frame: DoorFrame,
  parts: ProgramParts,
): Promise<void> {
  const { credit, ...given } = readOptions('read', frame.options, operation.name)
  await use(async (running, permitted) => {
    const reader = await operation.reader(frame.type, given, running, parts)
    const next = async (signal: AbortSignal) => {
      const taken = await reader.next({ signal })
      if (taken === undefined) return undefined
      const { from, type, payload, ...options } = taken
      return { ...permitted, from: from as AgentId, type, payload, ends: taken, options }
    }
    const close = () => reader[Symbol.dispose]()
    if (parts.signal.aborted) close()
    else feedReader(frame.id, credit, { ...permitted, next, [Symbol.dispose]: close }, parts)
  })
  // With credit, the first read has begun. If that fails at once, its `fail` has to come before the answer.
  if (credit > 0) await sleep(systemClock, 0)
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
      stop.signal.throwIfAborted()
      const { promise, resolve, reject } = Promise.withResolvers<boolean>()
      const close = () => reject(programGone())
      const number = parts.questions.nextNumber()
      const message = { op: op.message, id, number, peer, type, options: JSON.stringify(options) }
      stop.signal.addEventListener('abort', close)
      // An answer takes effect before the next frame, which may close the channel.
      parts.questions.expect(number, {
        resolve: (answer) => resolve(answer.op === op.answer),
        reject,
      })
      try {
        await inflow.deliver({ ...message, payload }, permitted)
        return await promise
      } finally {
        promise.catch(() => {})
        stop.signal.removeEventListener('abort', close)
        parts.questions.forget(number)
      }
    }
    const signal = AbortSignal.any([parts.signal, stop.signal])
    void endWith(read({ signal, give }), id, inflow, parts)
  })
}
