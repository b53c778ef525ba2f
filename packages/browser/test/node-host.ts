// A host of `myelin/embedded` on the sockets of Node.js, with its files in memory.

import { randomFillSync } from 'node:crypto'
import { connect } from 'node:net'
import type { Host, HostFile } from '../src/embedded/index.ts'

export class MemoryFile implements HostFile {
  bytes: Uint8Array | undefined
  isOpen = false
  /** So many more changes succeed. */
  changesLeft = Number.POSITIVE_INFINITY
  /** Whether the disk has room for a second copy of the file. */
  hasRoomToReplace = true

  read(): Uint8Array | undefined {
    return this.bytes?.slice()
  }

  write(offset: number, bytes: Uint8Array): void {
    const old = this.bytes as Uint8Array
    const next = new Uint8Array(Math.max(old.length, offset + bytes.length))
    next.set(old)
    next.set(bytes, offset)
    this.#change(next)
  }

  replace(bytes: Uint8Array): void {
    if (!this.hasRoomToReplace) throw new Error('the disk is full')
    this.#change(bytes.slice())
  }

  close(): void {
    this.isOpen = false
  }

  #change(bytes: Uint8Array): void {
    this.changesLeft -= 1
    if (this.changesLeft < 0) throw new Error('the disk is full')
    this.bytes = bytes
  }
}

export function nodeHost(file = new MemoryFile()) {
  return {
    random: (target) => void randomFillSync(target),
    monotonicMs: () => performance.now(),
    setTimer: (delayMs, callback) => {
      const timer = setTimeout(callback, delayMs).unref()
      return () => clearTimeout(timer)
    },
    connect: (host, port, events) => {
      const socket = connect({ host, port, allowHalfOpen: true, noDelay: true }, events.opened)
      socket.on('data', (bytes: Buffer) => events.data(new Uint8Array(bytes)))
      socket.on('end', events.ended).on('error', ({ message }) => events.failed(message))
      return {
        get bufferedBytes() {
          return socket.writableLength
        },
        write: (bytes) => void socket.write(bytes),
        end: () => void socket.end(),
        close: () => void socket.destroy(),
      }
    },
    openFile: () => {
      if (file.isOpen) throw new Error('another agent has it open')
      file.isOpen = true
      return file
    },
  } satisfies Host
}
