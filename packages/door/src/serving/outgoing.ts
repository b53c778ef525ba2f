// What a program sends: messages, mail and publications.

import type { MailSendOptions, SendOptions } from '@myelin/fabric'
import { describeReceipt } from '../protocol/control-receipt.ts'
import { misuse } from '../protocol/door-faults.ts'
import { type DoorFrame, json } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import type { ProgramParts } from './program-parts.ts'

/** What the program gets back. Nothing means that it has been done. */
export interface Answer {
  readonly peer?: string
  readonly type?: string
  readonly payload?: Uint8Array
}

export async function send(frame: DoorFrame, parts: ProgramParts): Promise<Answer> {
  const { agent, signal } = parts
  if (frame.options === '') {
    await agent.send(frame.peer, frame)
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
  const signed = await agent.mail(frame.peer, frame, { ...options, receipt } as MailSendOptions)
  return signed === undefined ? {} : json(describeReceipt(signed))
}

export async function publish(frame: DoorFrame, { agent }: ProgramParts): Promise<Answer> {
  const { credit: _, type = 'data', isMesh, ...options } = readOptions('publish', frame.options)
  if (isMesh) {
    const isNeeded = options.ifUnheard !== 'ignore'
    const parcel = { type, payload: frame.payload }
    return json({ delivered: await agent.publishToMesh(frame.type, parcel, isNeeded), failed: [] })
  }
  return json(await agent.publish(frame.type, { type, payload: frame.payload }, options))
}
