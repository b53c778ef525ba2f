// The question of a reader to a publisher, and its answer (spec/session-protocol.md §15).
//
//   question  version(1) ‖ start(u8) ‖ may wait(u8) ‖ cursor(u53) ‖ time(u53) ‖ topic(u16 n, n)
//   answer    version(1) ‖ state(u8) ‖ cursor(u53) ‖ time(u53) ‖ items
//   item      0 ‖ cursor(u53) ‖ time(u53) ‖ body(u32 n, n)   or   reason(u8) ‖ count(u53)
//
// Decoders take untrusted bytes, return faults and never throw. Pure.

import { ByteReader, ByteWriter, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import { isTopicPattern } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { ReaderGap } from '@myelin/mail'
import { pageEntriesMax } from './limits.ts'
import { isEntry, type LogEntry, type Page, type Position, type Start } from './log.ts'

export const itemHeadBytes = 21
const version = 1
const starts = ['position', 'oldest', 'now'] as const
const states = ['complete', 'more', 'unknown', 'in-broker'] as const
const kinds = ['entry', 'dropped', 'forbidden', 'unreadable', 'reset'] as const
const nowhere: Position = { cursor: 0, timeMs: 0 }

export interface Question {
  readonly topic: string
  readonly start: Start
  readonly mayWait: boolean
}

/** A text says why the publisher has no page. */
export type Answer = Page | 'unknown' | 'in-broker'

export function encodeQuestion({ topic, start, mayWait }: Question): Uint8Array {
  const [kind, { cursor, timeMs }] =
    typeof start === 'string' ? [start, nowhere] : (['position', start] as const)
  const writer = new ByteWriter().u8(version).u8(starts.indexOf(kind)).u8(Number(mayWait))
  return writer.u53(cursor).u53(timeMs).bytes16(utf8Encode(topic)).finish()
}

export function decodeQuestion(bytes: Uint8Array): Result<Question, 'question_malformed'> {
  const reader = new ByteReader(bytes)
  const [found, kind, waits] = [reader.u8(), starts[reader.u8()], reader.u8()]
  const position = { cursor: reader.u53(), timeMs: reader.u53() }
  const topic = utf8Decode(reader.bytes16()) ?? ''
  if (found !== version || kind === undefined || !reader.isComplete || !isTopicPattern(topic))
    return err('question_malformed')
  return ok({ topic, start: kind === 'position' ? position : kind, mayWait: waits === 1 })
}

export function encodeAnswer(answer: Answer): Uint8Array {
  const { items, end } = typeof answer === 'string' ? { items: [], end: nowhere } : answer
  const state = typeof answer === 'string' ? answer : answer.hasMore ? 'more' : 'complete'
  const bytes = items.reduce(
    (sum, item) => sum + itemHeadBytes + (isEntry(item) ? item.body.length : 0),
    18,
  )
  const writer = new ByteWriter(bytes).u8(version).u8(states.indexOf(state))
  writer.u53(end.cursor).u53(end.timeMs)
  for (const item of items)
    if (isEntry(item)) writer.u8(0).u53(item.cursor).u53(item.timeMs).bytes32(item.body)
    else writer.u8((kinds as readonly string[]).indexOf(item.reason)).u53(item.count ?? 0)
  return writer.view()
}

/** The bodies are views. */
export function decodeAnswer(bytes: Uint8Array, from: AgentId): Result<Answer, 'page_malformed'> {
  const reader = new ByteReader(bytes)
  const [found, state] = [reader.u8(), states[reader.u8()]]
  const end = { cursor: reader.u53(), timeMs: reader.u53() }
  const items: (LogEntry | ReaderGap)[] = []
  while (reader.isValid && reader.remaining > 0) {
    const [reason, number] = [kinds[reader.u8()], reader.u53()]
    if (reason === undefined || items.length > pageEntriesMax) return err('page_malformed')
    if (reason === 'reset') items.push({ reason })
    else if (reason !== 'entry') items.push({ reason, count: number })
    else
      items.push({ cursor: number, timeMs: reader.u53(), from, body: reader.bytes32(bytes.length) })
  }
  if (found !== version || state === undefined || !reader.isComplete) return err('page_malformed')
  if (state === 'unknown' || state === 'in-broker') return ok(state)
  return ok({ items, end, hasMore: state === 'more' })
}
