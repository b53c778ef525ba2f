// What an attached program sends: messages, mail, requests, streams and publications.

import { base64urlDecode, emptyBytes } from '@myelin/base'
import { encodePayload, type PublishOutcome } from '@myelin/fabric'
import { doorTimeMs } from '@myelin/feature/attached'
import { controlTimeoutMsMax } from '@myelin/feature/methods'
import { openReceipt, type Receipt } from '@myelin/mail'
import type { MessageTypes } from '@myelin/wire'
import { misuse } from '../protocol/door-faults.ts'
import { cancellableFlag, type FrameParts, op, streamedFlag } from '../protocol/door-frame.ts'
import { doorPartsCreditBytes } from '../protocol/limits.ts'
import type { Asking, Mailing, Publishing, Sending } from './attached-agent.ts'
import * as rules from './attached-options.ts'
import { openStream } from './attached-streams.ts'
import type { Attachment } from './attachment.ts'
import { frameQueue } from './door-methods.ts'
import { receivedOf } from './received.ts'

type Abortable = { readonly signal?: AbortSignal | undefined }
type Request = Asking & { readonly topic?: string; readonly credit?: number }

const { checkOptions } = rules

export function sendingOf(attachment: Attachment, types: MessageTypes) {
  const frameOf = (peer: string, type: string, value: unknown, options: object) => ({
    peer,
    type,
    options: optionsOf(options),
    payload: encodePayload(types, type, value),
  })
  const requestOf = (to: string, type: string, value: unknown, options: Request) => {
    const limits = { timeoutMs: limitMs(options.timeoutMs), stallMs: limitMs(options.stallMs) }
    return { op: op.request, ...frameOf(to, type, value, { ...options, ...limits }) }
  }
  const deliver = async (frame: FrameParts, { signal }: Abortable): Promise<Buffer> => {
    const link = await attachment.reach(signal)
    const sent = signal === undefined ? frame : { ...frame, flags: cancellableFlag }
    return (await link.ask(sent, { signal })).payload
  }
  const ask = async (to: string, type: string, value: unknown, options: Request) => {
    const { signal, timeoutMs } = options
    const frame = requestOf(to, type, value, options)
    const link = await attachment.reach(signal, timeoutMs)
    return receivedOf(types, await link.ask(frame, { signal }))
  }
  async function* askStream(to: string, type: string, value: unknown, options: Request) {
    const frame = requestOf(to, type, value, { ...options, credit: doorPartsCreditBytes })
    const link = await attachment.reach(options.signal, options.timeoutMs)
    const left = new AbortController()
    const signal = AbortSignal.any([left.signal, ...(options.signal ? [options.signal] : [])])
    const { frames, take, endWith } = frameQueue(link)
    endWith(link.ask({ ...frame, flags: streamedFlag }, { signal, take }))
    try {
      for await (const part of frames) {
        signal.throwIfAborted()
        yield receivedOf(types, part)
      }
    } finally {
      left.abort()
    }
  }
  const post = async (
    topic: string,
    value: unknown,
    options: Publishing & { isMesh?: true },
  ): Promise<PublishOutcome> => {
    const frame = { ...frameOf('', options.type ?? 'data', value, options), type: topic }
    return JSON.parse(`${await attachment.hold(deliver({ op: op.publish, ...frame }, options))}`)
  }
  return {
    ask,
    askStream,
    post,
    async send(to: string, type: string, value: unknown, options: Sending | Mailing = {}) {
      checkOptions('send', options, rules.sendRules)
      const ttlMs = options.ttlMs && doorTimeMs(options.ttlMs)
      const frame = { op: op.message, ...frameOf(to, type, value, { ...options, ttlMs }) }
      // Mail is copied at once, so its sender may go on using the bytes.
      if ((options as Mailing).receipt !== undefined) frame.payload = new Uint8Array(frame.payload)
      const delivering = deliver(frame, options)
      if (!awaitsPeer(options)) attachment.hold(delivering)
      const receipt = await delivering
      return receipt.length === 0 ? undefined : receiptOf(JSON.parse(`${receipt}`).encoded)
    },
    async sendMany(to: string, type: string, values: readonly unknown[], options: Abortable = {}) {
      checkOptions('sendMany', options, rules.sendManyRules)
      const frames = values.map((value) => ({
        op: op.message,
        ...frameOf(to, type, value, options),
      }))
      // Many listeners on the caller's own signal would raise a warning.
      const own = () => ({ signal: options.signal && AbortSignal.any([options.signal]) })
      await attachment.hold(Promise.all(frames.map((frame) => deliver(frame, own()))))
    },
    async request(to: string, type: string, value: unknown, options: Asking = {}) {
      checkOptions('request', options, rules.requestRules)
      return await ask(to, type, value, options)
    },
    async *requestStream(to: string, type: string, value: unknown, options: Asking = {}) {
      checkOptions('requestStream', options, rules.requestRules)
      yield* askStream(to, type, value, options)
    },
    async stream(peer: string, type: string, options: Abortable = {}) {
      checkOptions('stream', options, rules.streamRules)
      const link = await attachment.reach(options.signal)
      return await openStream(
        link,
        { op: op.stream, peer, type, options: optionsOf(options) },
        options.signal,
      )
    },
    async publish(topic: string, value: unknown, options: Publishing = {}) {
      checkOptions('topics.publish', options, rules.publishRules)
      return await post(topic, value, options)
    },
  }
}

/** Such a call fails when an own agent closes, because the peer may stay away for days. */
function awaitsPeer(options: Sending | Mailing): boolean {
  const { delivery, receipt = 'none' } = options as { delivery?: string; receipt?: string }
  return delivery === 'at-least-once' || receipt !== 'none'
}

/** A handler passes on what is left of its deadline, which may be a fraction, or have no limit. */
function limitMs(timeMs: number | undefined): number | undefined {
  return timeMs === Infinity ? controlTimeoutMsMax : doorTimeMs(timeMs)
}

function optionsOf({ signal: _, ...options }: Abortable & { trace?: unknown }): string {
  const text = JSON.stringify(options)
  return text === '{}' ? '' : text
}

function receiptOf(encoded: string): Receipt {
  const opened = openReceipt(base64urlDecode(encoded) ?? emptyBytes)
  if (opened.ok) return opened.value
  throw misuse(`the mail was sent, but its receipt cannot be read (${opened.fault})`)
}
