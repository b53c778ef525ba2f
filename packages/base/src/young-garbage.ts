// Keeps received payloads from causing full garbage collections. Their memory lies outside of V8's
// heap, where it starts a full collection, after as little as 8 MiB if the heap is small, but never a
// minor one. Nearly all of it is garbage as soon as its handler returns, so a minor collection now and
// then frees it for a small part of the cost.

import { garbageCollector } from './garbage-collector.ts'
import { mib } from './limits.ts'

/** V8 frees the memory of one step while the next arrives, so two have to fit into those 8 MiB. */
const stepBytes = 3 * mib
/** In a program whose own young objects make a collection slow, collections take at most this share of the time. */
const timeShareMax = 0.2

let receivedBytes = 0
let nextMs = 0
/**
 * The times of the last collections, of which the shortest counts. One is slow if it had to finish a
 * full collection, and a pause after it would cause the next full one.
 */
const recentMs = [0, 0, 0, 0]

/** Counts memory that was made for messages and will soon be garbage. */
export function noteReceived(bytes: number): void {
  receivedBytes += bytes
  if (receivedBytes < stepBytes) return
  const beganMs = performance.now()
  if (beganMs < nextMs) return
  receivedBytes = 0
  garbageCollector()?.({ type: 'minor' })
  recentMs.shift()
  recentMs.push(performance.now() - beganMs)
  nextMs = beganMs + Math.min(...recentMs) / timeShareMax
}
