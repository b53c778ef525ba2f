// The requests of a program. It can cancel each, and all are cancelled when it leaves.

import { SessionError } from '@myelin/session'
import { type DoorFrame, op, streamedFlag } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { Inflow } from './inflow.ts'
import type { Answer } from './outgoing.ts'
import { optionsFor } from './permitted.ts'
import type { ProgramParts } from './program-parts.ts'

export async function request(frame: DoorFrame, parts: ProgramParts): Promise<Answer> {
  if ((frame.flags & streamedFlag) !== 0) return await requestStream(frame, parts)
  const { credit: _, ...options } = readOptions('request', frame.options)
  const stop = new AbortController()
  let isOpen = false
  const cancel = () => stop.abort(cancelled())
  const close = () => {
    isOpen = false
    cancel()
  }
  try {
    parts.open(frame.id, { cancel, close, review: () => {} })
    isOpen = true
  } catch {
    // A request may have no number, or share it. It then ends only with the connection.
  }
  try {
    const signal = isOpen ? stop.signal : parts.signal
    const answer = await parts.agent.request(frame.peer, frame, { ...options, signal })
    const { from: peer, type, payload } = answer
    return { peer, type, payload, options: optionsFor(answer, parts.isExact) }
  } finally {
    if (isOpen) parts.forget(frame.id)
  }
}

async function requestStream(frame: DoorFrame, parts: ProgramParts): Promise<Answer> {
  const { id } = frame
  const { credit, ...options } = readOptions('requestStream', frame.options, 'request')
  const stop = new AbortController()
  const inflow = new Inflow(credit, parts.gather)
  const answer = parts.agent.requestStream(frame.peer, frame, { ...options, signal: stop.signal })
  const end = (reason: unknown) => {
    stop.abort(reason)
    inflow.close()
  }
  let isOpen = true
  parts.open(id, {
    grant: (bytes) => inflow.grant(bytes),
    cancel: () => end(cancelled()),
    close: () => {
      isOpen = false
      end(cancelled())
    },
    // A lost right is the failure of the operation, which is told once.
    review: () => {
      try {
        answer.check()
      } catch (error) {
        end(error)
      }
    },
  })
  try {
    for await (const value of answer.values) {
      const room = inflow.room()
      if (room !== undefined) await room
      stop.signal.throwIfAborted()
      const part = answer.read(value)
      const { from: peer, type, payload } = part
      inflow.deliver({
        op: op.part,
        id,
        peer,
        type,
        payload,
        options: optionsFor(part, parts.isExact),
      })
    }
    return {}
  } finally {
    if (isOpen) parts.forget(id)
  }
}

function cancelled(): SessionError {
  const message = 'the program has cancelled the request'
  return new SessionError('SESSION_REQUEST_CANCELLED', message, { kind: 'recoverable' })
}
