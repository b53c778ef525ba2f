// What an attached program sends: messages, mail, requests and publications.

import { base64urlDecode, emptyBytes } from '@myelin/base'
import { encodePayload, openReceipt, type Receipt } from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { misuse } from '../protocol/door-faults.ts'
import { op, streamedFlag } from '../protocol/door-frame.ts'
import { doorPartsCreditBytes } from '../protocol/limits.ts'
import type { Asking, Mailing, Publishing, Sending } from './attached-agent.ts'
import { checkOptions, publishRules, requestRules, sendRules } from './attached-options.ts'
import type { Attachment } from './attachment.ts'
import { frameQueue } from './door-methods.ts'
import { receivedOf } from './received.ts'

export function sendingOf(attachment: Attachment, types: MessageTypes) {
  const frameOf = (peer: string, type: string, value: unknown, options: object) => {
    const text = JSON.stringify(options)
    return {
      peer,
      type,
      options: text === '{}' ? '' : text,
      payload: encodePayload(types, type, value),
    }
  }
  const requestOf = (
    to: string,
    type: string,
    value: unknown,
    options: Asking & { credit?: number },
  ) => {
    const { signal: _, timeoutMs: ms = Infinity, ...rest } = options
    // A handler passes on what is left of its deadline, which may be a fraction, or have no limit.
    const timeoutMs = ms === Infinity ? undefined : Math.max(1, Math.ceil(ms))
    return { op: op.request, ...frameOf(to, type, value, { ...rest, timeoutMs }) }
  }
  return {
    async send(to: string, type: string, value: unknown, options: Sending | Mailing = {}) {
      checkOptions('send', options, sendRules)
      const frame = { op: op.message, ...frameOf(to, type, value, options) }
      const { payload } = await (await attachment.reach()).ask(frame)
      return payload.length === 0 ? undefined : receiptOf(JSON.parse(`${payload}`).encoded)
    },
    async request(to: string, type: string, value: unknown, options: Asking = {}) {
      checkOptions('request', options, requestRules)
      const { signal, timeoutMs } = options
      const frame = requestOf(to, type, value, options)
      const link = await attachment.reach(signal, timeoutMs)
      return receivedOf(types, await link.ask(frame, { signal }))
    },
    async *requestStream(to: string, type: string, value: unknown, options: Asking = {}) {
      checkOptions('requestStream', options, requestRules)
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
    },
    async publish(topic: string, value: unknown, options: Publishing = {}) {
      checkOptions('topics.publish', options, publishRules)
      const frame = { ...frameOf('', options.type ?? 'data', value, options), type: topic }
      const { payload } = await (await attachment.reach()).ask({ op: op.publish, ...frame })
      return JSON.parse(`${payload}`)
    },
  }
}

function receiptOf(encoded: string): Receipt {
  const opened = openReceipt(base64urlDecode(encoded) ?? emptyBytes)
  if (opened.ok) return opened.value
  throw misuse(`the mail was sent, but its receipt cannot be read (${opened.fault})`)
}
