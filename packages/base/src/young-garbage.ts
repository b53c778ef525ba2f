// Keeps received payloads from causing full garbage collections. Their memory lies outside of V8's
// heap, where it starts a full collection after every 64 MiB, but never a minor one. Nearly all of it
// is garbage as soon as its handler returns, so a minor collection now and then frees it for a small
// part of the cost.

import { garbageCollector } from './garbage-collector.ts'
import { mib } from './limits.ts'

const stepBytes = 8 * mib
/** In a program whose own young objects make a collection slow, collections take at most this share of the time. */
const timeShareMax = 0.1

let receivedBytes = 0
let nextMs = 0

/** Counts memory that was made for received messages. */
export function noteReceived(bytes: number): void {
  receivedBytes += bytes
  if (receivedBytes < stepBytes) return
  receivedBytes = 0
  const beganMs = performance.now()
  if (beganMs < nextMs) return
  garbageCollector()?.({ type: 'minor' })
  nextMs = beganMs + (performance.now() - beganMs) / timeShareMax
}
