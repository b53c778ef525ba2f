// What all backends decide in the same way: ids, lanes, fences, and where a reader goes on.

import { hexEncode, type Random, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { JobOrder, Position } from './backend.ts'
import { batchBytes, batchPartsMax, lanesCount, marksMax } from './limits.ts'

export const jobIdPattern = /^[0-9a-f]{32}$/
const queueSchedulePrefix = 'ffffffff'

/** It begins with the time, so that new jobs lie side by side in an index. */
export function newJobId(nowMs: number, random: Random): string {
  return (
    Math.floor(nowMs).toString(16).padStart(12, '0') + hexEncode(random.fill(new Uint8Array(10)))
  )
}

/** When a job was submitted, as far as its id tells. Unlike the times in a store, the id is signed. */
export function submittedMs(id: string): number {
  return id.startsWith('f') ? 0 : Number.parseInt(id.slice(0, 12), 16)
}

/** Only these ids and those of children begin with `f`, so no submitter can take the id that another's key will have. */
export function keyedJobId(submitter: AgentId, queue: string, key: string): string {
  return `f${hexEncode(sha256(utf8Encode(`myelin job ${submitter} ${queue} ${key}`))).slice(0, 31)}`
}

/** The id for a key that the managers of a queue share. */
export function sharedJobId(queue: string, key: string): string {
  return `f${hexEncode(sha256(utf8Encode(`myelin shared job ${queue} ${key}`))).slice(0, 31)}`
}

/** The id of a schedule that belongs to its queue. No submitter is part of it. */
export function queueScheduleId(queue: string, key: string): string {
  const hash = hexEncode(sha256(utf8Encode(`myelin schedule ${queue} ${key}`)))
  return queueSchedulePrefix + hash.slice(0, 32 - queueSchedulePrefix.length)
}

/** Whether a schedule with this id belongs to its queue. */
export function isQueueScheduleId(id: string): boolean {
  return id.startsWith(queueSchedulePrefix)
}

export function belongsToQueue({ id, queue, idempotencyKey: key, schedule }: JobOrder): boolean {
  return schedule !== undefined && key !== undefined && id === queueScheduleId(queue, key)
}

/** A later job with the parent's idempotency key has the same id, and other children. */
export function childJobId(parent: { id: string; createdMs: number }, name: string): string {
  const text = `myelin child ${parent.id} ${parent.createdMs} ${name}`
  return `f${hexEncode(sha256(utf8Encode(text))).slice(0, 31)}`
}

export function isIdOfOrder(
  submitter: AgentId,
  order: { id: string; queue: string; idempotencyKey: string | undefined },
): boolean {
  const { id, queue, idempotencyKey: key } = order
  return key === undefined ? !id.startsWith('f') : id === keyedJobId(submitter, queue, key)
}

/** Stands for an ordering key in its queue. */
export function orderingId(queue: string, key: string): string {
  return hexEncode(sha256(utf8Encode(`myelin ordering ${queue} ${key}`))).slice(0, 32)
}

export function laneOf(affinity: string | undefined): number {
  return affinity === undefined ? 0 : 1 + ((sha256(utf8Encode(affinity))[0] as number) % lanesCount)
}

/** A lane belongs to the worker with the highest weight for it (rendezvous hashing). Index 0 is lane 1. */
export function laneWeights(agent: AgentId, number: number): Uint32Array {
  const weights = new Uint32Array(lanesCount)
  for (let lane = 0; lane < lanesCount; lane += 8) {
    const hash = sha256(utf8Encode(`${agent} ${number} ${lane}`))
    const view = new DataView(hash.buffer, hash.byteOffset)
    for (let i = 0; i < 8; i += 1) weights[lane + i] = view.getUint32(4 * i)
  }
  return weights
}

/** With the time in it, a fence also rises over a restore of the keeper. */
export function nextFence(last: number, nowMs: number): number {
  return Math.max(last + 1, Math.floor(nowMs))
}

/** `marks` says for each attempt that has written parts where it began to. */
export function withMark(marks: readonly Position[], mark: Position): readonly Position[] {
  return marks.at(-1)?.fence === mark.fence ? marks : [...marks, mark].slice(-marksMax)
}

/** Where a reader goes on. The parts before that are still those that it has read. */
export function resume(marks: readonly Position[], parts: number, from: Position): Position {
  const at = marks.findIndex(({ fence }) => fence === from.fence)
  const later = marks.slice(at + 1).map(({ index }) => index)
  return {
    fence: marks.at(-1)?.fence ?? 0,
    index: at < 0 ? 0 : Math.min(from.index, parts, ...later),
  }
}

/** How many of the parts go into one report or page. */
export function batchLength(parts: readonly Uint8Array[]): number {
  let [count, bytes] = [0, 0]
  for (const part of parts) {
    if (count >= batchPartsMax || bytes >= batchBytes) break
    count += 1
    bytes += part.length
  }
  return count
}

export function isFullBatch(parts: readonly Uint8Array[]): boolean {
  return parts.length >= batchPartsMax || bytesOf(parts) >= batchBytes
}

export function bytesOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}
