// Calls of control methods: `call` for one result, and `follow` for a channel of them.

import { begin, refuseFlow } from '@myelin/feature/calls'
import { nextTick } from '#platform'
import { misuse } from '../protocol/door-faults.ts'
import { type DoorFrame, op } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { endWith, openChannel } from './incoming.ts'
import { Inflow } from './inflow.ts'
import type { Answer } from './outgoing.ts'
import type { ProgramParts } from './program-parts.ts'

export async function call(frame: DoorFrame, parts: ProgramParts): Promise<Answer> {
  const method = parts.agent.method(frame, parts.signal)
  const stop = new AbortController()
  let isOpen = false
  try {
    parts.open(frame.id, { review: () => {}, close: () => stop.abort(closed()) })
    isOpen = true
  } catch {
    // A call may share its number with another. It then ends only with the connection.
  }
  try {
    const result = refuseFlow(frame.type, await method.run(isOpen ? stop.signal : parts.signal))
    // The program may have lost the right while it waited.
    method.check()
    return { payload: method.encode(result), upgrade: method.upgrade }
  } finally {
    if (isOpen && !stop.signal.aborted) parts.forget(frame.id)
  }
}

export async function follow(frame: DoorFrame, parts: ProgramParts): Promise<void> {
  const { id } = frame
  const inflow = new Inflow(readOptions('channel', frame.options, 'follow').credit, parts.gather)
  const method = parts.agent.method(frame, parts.signal)
  const stop = new AbortController()
  let isBegun = false
  // Until the answer, a lost right is the failure of the operation and not that of its channel.
  const check = () => {
    try {
      method.check()
    } catch (error) {
      stop.abort(error)
      if (isBegun) throw error
    }
  }
  openChannel(id, inflow, parts, { check, [Symbol.dispose]: () => stop.abort(closed()) })
  const values = await begin(stop.signal, method.run).catch((error: unknown) => {
    if (!inflow.isClosed) parts.forget(id)
    throw error
  })
  isBegun = true
  const feed = async () => {
    for await (const value of values) {
      const waiting = inflow.deliver({ op: op.message, id, payload: method.encode(value) })
      if (waiting !== undefined) await waiting
      const room = inflow.room()
      if (room !== undefined) await room
    }
  }
  // The answer is written by then.
  nextTick(() => endWith(feed(), id, inflow, parts))
}

function closed(): Error {
  return misuse('the program has closed the call')
}
