// The host of `myelin/embedded` over the system calls of C, with its event loop.

import type { Host, HostFile, HostSocketEvents } from '@myelin/browser/embedded'
import type { Native } from './native.ts'
import { NativeSocket } from './native-socket.ts'

/** `poll` takes an int. */
const waitMsMax = 2 ** 31 - 1

interface Timer {
  readonly dueMs: number
  readonly callback: () => void
}

export class NativeHost implements Host {
  readonly identity: Host['identity']
  readonly #native: Native
  readonly #timers = new Set<Timer>()
  #sockets: NativeSocket[] = []
  #ready: (() => void)[] = []

  constructor(native: Native) {
    const { publicKey } = native
    this.#native = native
    this.identity = publicKey && { publicKey, sign: (message) => native.sign(message) }
  }

  random(target: Uint8Array): void {
    if (target.length > 0) this.#native.random(target)
  }

  monotonicMs(): number {
    return this.#native.now()
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    const timer = { dueMs: this.#native.now() + delayMs, callback }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  connect(host: string, port: number, events: HostSocketEvents): NativeSocket {
    return this.#watched(new NativeSocket(this.#native, { host, port }, events))
  }

  openDoor(events: HostSocketEvents): NativeSocket {
    return this.#watched(new NativeSocket(this.#native, this.#native.door, events))
  }

  openFile(): HostFile {
    const native = this.#native
    native.open()
    return {
      read: () => {
        const size = native.read()
        const bytes = size === undefined ? undefined : new Uint8Array(size)
        if (size) native.read(bytes)
        return bytes
      },
      write: (offset, bytes) => void native.write(offset, bytes),
      replace: (bytes) => void native.replace(bytes),
      close: () => native.release(),
    }
  }

  /** The next callback, for which it waits if it has to. The engine runs its promises after each. */
  next(): () => void {
    while (this.#ready.length === 0) this.#wait()
    return this.#ready.pop() as () => void
  }

  close(): void {
    for (const socket of this.#sockets) socket.close()
  }

  #watched(socket: NativeSocket): NativeSocket {
    this.#sockets.push(socket)
    return socket
  }

  #wait(): void {
    const native = this.#native
    this.#sockets = this.#sockets.filter((socket) => !socket.isClosed)
    const ints = new Int32Array(2 * this.#sockets.length)
    const shorts = new Int16Array(ints.buffer)
    let dueMs = Number.POSITIVE_INFINITY
    for (const timer of this.#timers) dueMs = Math.min(dueMs, timer.dueMs)
    for (const [i, { fd, wanted, hasFailed }] of this.#sockets.entries()) {
      // `poll` reports a socket that both sides have ended, whatever is asked.
      ints[2 * i] = wanted === 0 ? -1 : fd
      shorts[4 * i + 2] = wanted
      if (hasFailed) dueMs = 0
    }
    const waitMs = Math.min(Math.max(Math.ceil(dueMs - native.now()), 0), waitMsMax)
    native.poll(waitMs, ints.length === 0 ? undefined : new Uint8Array(ints.buffer))
    const nowMs = native.now()
    const sockets = this.#sockets.filter((one, i) => shorts[4 * i + 3] !== 0 || one.hasFailed)
    const due = [...this.#timers].filter((one) => one.dueMs <= nowMs)
    due.sort((a, b) => a.dueMs - b.dueMs)
    // After a frozen process, what has arrived comes before the time limits that waited for it.
    this.#ready = [
      ...sockets.map((socket) => () => socket.serve()),
      ...due.map((timer) => () => this.#timers.delete(timer) && timer.callback()),
    ].reverse()
  }
}
