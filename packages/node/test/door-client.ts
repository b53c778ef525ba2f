// A program at a door, frame by frame.

import { connect } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import {
  type DoorFrame,
  encodeFrame,
  type FrameParts,
  FrameReader,
  op,
} from '../src/door/door-frame.ts'

/** Connects with a door at a Unix socket. */
export function dialDoor(path: string, hello?: string): DoorClient {
  const socket = connect(path)
  return new DoorClient(socket, socket, hello)
}

export class DoorClient {
  readonly #output: Writable
  readonly #arrived: DoorFrame[] = []
  #isOver = false
  #changed = () => {}

  /** Says hello with these options, unless they are empty. */
  constructor(input: Readable, output: Writable, hello = '{"version":1}') {
    this.#output = output
    const frames = new FrameReader()
    input.on('data', (chunk: Buffer) => {
      frames.push(chunk, (frame) => this.#arrived.push(frame))
      this.#changed()
    })
    input.on('error', () => {})
    input.on('close', () => {
      this.#isOver = true
      this.#changed()
    })
    if (hello !== '') this.send({ op: op.hello, id: 1, options: hello })
  }

  send(parts: FrameParts): void {
    this.write(encodeFrame(parts))
  }

  end(): void {
    this.#output.end()
  }

  write(bytes: Uint8Array): void {
    this.#output.write(bytes)
  }

  /** The next frame, or undefined if the connection has ended. */
  async next(): Promise<DoorFrame | undefined> {
    while (this.#arrived.length === 0 && !this.#isOver)
      await new Promise<void>((changed) => {
        this.#changed = changed
      })
    return this.#arrived.shift()
  }

  /** `ok`, or the code of the failure. */
  async outcome(): Promise<string | undefined> {
    const frame = await this.next()
    if (frame?.op !== op.fail) return frame && 'ok'
    return (JSON.parse(frame.payload.toString()) as { code: string }).code
  }
}
