// Follows the large requests and answers on the connections to one server of etcd.

import type { ClientRequest } from 'node:http'
import type { Clock } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
import * as limits from './limits.ts'
import { type LinkState, RoundTrips } from './link-state.ts'

/** Ends a chunk of HTTP that ends a line, and so an event of a watch. */
const lineEnd = '\n\r\n'

export class EtcdTraffic implements LinkState {
  readonly trips: RoundTrips = new RoundTrips()
  readonly #clock: Clock
  /** For each request that is transferring: until when that is believed. */
  readonly #transfers = new Map<ClientRequest, { readonly dueMs: number }>()
  #uploadBytes = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  isTransferring(): boolean {
    const nowMs = this.#clock.monotonicMs()
    return this.#transfers.values().some(({ dueMs }) => nowMs < dueMs)
  }

  follow(request: ClientRequest, bodyBytes: number): void {
    const sentMs = this.#clock.monotonicMs()
    request.once('response', () => this.trips.note(this.#clock.monotonicMs() - sentMs))
    if (!this.trips.isFar) return
    // Uploads share the link.
    this.#uploadBytes += bodyBytes
    const dueMs = sentMs + this.#uploadBytes / limits.slowUploadBytesPerMs + limits.outageMs
    if (bodyBytes >= limits.transferBytesMin) this.#transfers.set(request, { dueMs })
    request.once('response', () => this.#followAnswer(request))
    request.once('close', () => {
      this.#uploadBytes -= bodyBytes
      this.#transfers.delete(request)
    })
  }

  #followAnswer(request: ClientRequest): void {
    const { socket } = request
    let deadline: ProgressDeadline | undefined
    const arrived = (chunk: Buffer): void => {
      const nowMs = this.#clock.monotonicMs()
      deadline ??= new ProgressDeadline(limits.outageMs, nowMs)
      if (nowMs < deadline.dueMs) deadline.advance(chunk.length, nowMs)
      if (chunk.subarray(-lineEnd.length).includes(lineEnd)) deadline = undefined
      if (deadline === undefined) this.#transfers.delete(request)
      else this.#transfers.set(request, deadline)
    }
    this.#transfers.delete(request)
    socket?.on('data', arrived)
    request.once('close', () => socket?.off('data', arrived))
  }
}
