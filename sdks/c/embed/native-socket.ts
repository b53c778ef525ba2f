// A socket of the system that does not block, with a buffer for what it does not take yet.

import type { HostSocket, HostSocketEvents } from '@myelin/browser/embedded'
import { cText, type Native } from './native.ts'

const pollIn = 1
const pollOut = 4
/** Addresses of one name that are tried. */
const attemptsMax = 8

export class NativeSocket implements HostSocket {
  fd = -1
  bufferedBytes = 0
  isClosed = false
  readonly #native: Native
  readonly #events: HostSocketEvents
  readonly #target: { readonly host: string; readonly port: number } | undefined
  readonly #waiting: Uint8Array[] = []
  #attempts = 0
  #isOpen = false
  #isEnded = false
  #isPeerEnded = false
  #fault: string | undefined

  /** Takes a connected socket, or dials. */
  constructor(
    native: Native,
    to: number | { host: string; port: number },
    events: HostSocketEvents,
  ) {
    this.#native = native
    this.#events = events
    if (typeof to === 'number') this.fd = to
    else this.#target = to
    this.#dial('its name has no address')
  }

  /** The events of `poll` for which it waits. */
  get wanted(): number {
    const isReading = this.#isOpen && !this.#isPeerEnded
    return (isReading ? pollIn : 0) | (!this.#isOpen || this.bufferedBytes > 0 ? pollOut : 0)
  }

  /** Whether `serve` has something to tell without an event. */
  get hasFailed(): boolean {
    return this.#fault !== undefined
  }

  write(bytes: Uint8Array): void {
    this.#waiting.push(bytes)
    this.bufferedBytes += bytes.length
    if (this.#waiting.length === 1) this.#flush()
  }

  end(): void {
    this.#isEnded = true
    this.#flush()
  }

  close(): void {
    if (!this.isClosed && this.fd >= 0) this.#native.close(this.fd)
    this.isClosed = true
  }

  /** Call this when `poll` has an event for it. */
  serve(): void {
    if (this.isClosed) return
    if (this.#fault !== undefined) {
      this.close()
      this.#events.failed(this.#fault)
    } else if (!this.#isOpen) this.#connected()
    else {
      this.#flush()
      if (!this.#isPeerEnded) this.#receive()
    }
  }

  #dial(lastFault: string): void {
    if (this.#target === undefined) return
    const { host, port } = this.#target
    let fault = lastFault
    for (this.fd = -1; this.fd < 0 && this.#attempts < attemptsMax; this.#attempts += 1) {
      try {
        this.fd = this.#native.dial(port, this.#attempts, cText(host)) ?? -1
        if (this.fd < 0) break
      } catch (error) {
        fault = (error as Error).message
      }
    }
    if (this.fd < 0) this.#fault = fault
  }

  #connected(): void {
    const fault = this.#target && this.#native.fault(this.fd)
    if (fault === undefined) {
      this.#isOpen = true
      this.#events.opened()
      return
    }
    this.#native.close(this.fd)
    this.#dial(fault)
  }

  #receive(): void {
    let bytes: Uint8Array | undefined
    try {
      bytes = this.#native.receive(this.fd)
    } catch (error) {
      this.#fault = (error as Error).message
    }
    if (bytes === undefined) return
    this.#isPeerEnded = bytes.length === 0
    if (this.#isPeerEnded) this.#events.ended()
    else this.#events.data(bytes)
  }

  #flush(): void {
    if (this.isClosed || this.#fault !== undefined) return
    try {
      for (let bytes = this.#waiting[0]; bytes !== undefined; bytes = this.#waiting[0]) {
        const count = this.#native.send(this.fd, bytes)
        this.bufferedBytes -= count
        this.#waiting[0] = bytes.subarray(count)
        if (count < bytes.length) return
        this.#waiting.shift()
      }
      if (this.#isEnded) this.#native.end(this.fd)
    } catch (error) {
      this.#fault = (error as Error).message
    }
  }
}
