// What a program sends: messages, mail and publications.

import type { MailSendOptions, SendOptions } from '@myelin/fabric'
import { describeReceipt } from '../protocol/control-receipt.ts'
import { misuse } from '../protocol/door-faults.ts'
import { cancellableFlag, type DoorFrame, json } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import type { Upgrade } from './permitted-method.ts'
import type { ProgramParts } from './program-parts.ts'

/** What the program gets back. Nothing means that it has been done. */
export interface Answer {
  readonly peer?: string
  readonly type?: string
  readonly options?: string
  readonly payload?: Uint8Array
  readonly upgrade?: Upgrade | undefined
}

export const send = cancellable(sendMessage)
export const publish = cancellable(publishMessage)

type Sending = (frame: DoorFrame, parts: ProgramParts, cancelled?: AbortSignal) => Promise<Answer>

/** A program that leaves has not cancelled its mail. */
function cancellable(run: Sending): Sending {
  const runCancellably: Sending = async (frame, parts) => {
    const stop = new AbortController()
    const cancel = () => stop.abort(misuse('the program has cancelled the call'))
    parts.open(frame.id, { cancel, close: () => {}, review: () => {} })
    try {
      return await run(frame, parts, stop.signal)
    } finally {
      parts.forget(frame.id)
    }
  }
  return (frame, parts) =>
    (parts.isExact && frame.flags & cancellableFlag ? runCancellably : run)(frame, parts)
}

async function sendMessage(
  frame: DoorFrame,
  parts: ProgramParts,
  cancelled?: AbortSignal,
): Promise<Answer> {
  const { agent } = parts
  const signal = cancelled ? AbortSignal.any([cancelled, parts.signal]) : parts.signal
  if (frame.options === '') {
    await agent.send(frame.peer, frame, cancelled && { signal })
    return {}
  }
  const { credit: _, receipt, ...options } = readOptions('message', frame.options)
  if (receipt === undefined) {
    if (options.idempotencyKey !== undefined)
      throw misuse('idempotencyKey is for mail; add a receipt')
    // The agent refuses the paths that only mail takes.
    await agent.send(frame.peer, frame, { ...options, signal } as SendOptions)
    return {}
  }
  const signed = await agent.mail(frame.peer, frame, {
    ...options,
    receipt,
    signal: cancelled,
  } as MailSendOptions)
  return signed === undefined ? {} : json(describeReceipt(signed))
}

async function publishMessage(
  frame: DoorFrame,
  { agent }: ProgramParts,
  signal?: AbortSignal,
): Promise<Answer> {
  const { credit: _, type = 'data', isMesh, ...options } = readOptions('publish', frame.options)
  if (isMesh) {
    const isNeeded = options.ifUnheard !== 'ignore'
    const parcel = { type, payload: frame.payload }
    return json({ delivered: await agent.publishToMesh(frame.type, parcel, isNeeded), failed: [] })
  }
  return json(
    await agent.publish(frame.type, { type, payload: frame.payload }, { ...options, signal }),
  )
}
