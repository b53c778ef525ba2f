// Commands to a Bluetooth controller and its events, on a byte stream (Bluetooth Core 5.0, Vol 4
// Part A, known as H4, and Vol 2 Part E §5.4). One command is open at a time.

import type { Duplex } from 'node:stream'
import { type Clock, concatBytes, emptyBytes, Mutex, withDeadline } from '@myelin/base'

const packetKinds = { command: 1, event: 4 } as const
const events = { commandComplete: 0x0e, commandStatus: 0x0f, lowEnergy: 0x3e } as const
const commandMsMax = 5000
const unknownCommand = 1

export class HciController {
  /** Resolves with the reason when the stream has ended. */
  readonly ended: Promise<Error>
  readonly #stream: Duplex
  readonly #clock: Clock
  readonly #lowEnergy: (event: Uint8Array) => void
  #unread = emptyBytes
  #open: { readonly opcode: number; readonly answer: (status: number) => void } | undefined
  #fail: ((error: Error) => void) | undefined
  readonly #commandMutex = new Mutex()

  /** `lowEnergy` gets each event of Bluetooth LE, beginning with its subevent code. */
  constructor(stream: Duplex, clock: Clock, lowEnergy: (event: Uint8Array) => void) {
    this.#stream = stream
    this.#clock = clock
    this.#lowEnergy = lowEnergy
    this.ended = new Promise((resolve) => {
      const end = (error: Error) => {
        this.#fail?.(error)
        resolve(error)
      }
      stream.on('error', end).once('close', () => end(gone()))
    })
    stream.on('data', (chunk: Uint8Array) => this.#read(chunk))
  }

  /** Rejects if the controller refuses or does not answer, and then ends the stream. */
  command(opcode: number, ...parameters: readonly number[]): Promise<void> {
    const done = this.#commandMutex.run(() => this.#command(opcode, parameters))
    done.catch((error) => this.#stream.destroy(error))
    return done
  }

  close(): void {
    this.#stream.destroy()
  }

  async #command(opcode: number, parameters: readonly number[]): Promise<void> {
    if (this.#stream.destroyed) throw gone()
    const { promise, resolve: answer, reject } = Promise.withResolvers<number>()
    this.#open = { opcode, answer }
    this.#fail = reject
    const head = [packetKinds.command, opcode & 0xff, opcode >> 8, parameters.length]
    this.#stream.write(Uint8Array.of(...head, ...parameters))
    const what = 'a command to the Bluetooth controller'
    const status = await withDeadline(promise, {
      clock: this.#clock,
      timeoutMs: commandMsMax,
      what,
    })
    if (status === 0) return
    const hint = status === unknownCommand ? '; it needs extended advertising (Bluetooth 5)' : ''
    const refusal = `the command 0x${opcode.toString(16)} with the status ${status}`
    throw new Error(`the Bluetooth controller refuses ${refusal}${hint}`)
  }

  #read(chunk: Uint8Array): void {
    let bytes = concatBytes(this.#unread, chunk)
    while (bytes.length >= 3) {
      // Without connections there are only events. Anything else is noise on the line, or the rest of
      // a packet for an earlier host.
      if (bytes[0] !== packetKinds.event) {
        bytes = bytes.subarray(1)
        continue
      }
      const end = 3 + (bytes[2] as number)
      if (bytes.length < end) break
      this.#event(bytes[1] as number, bytes.subarray(3, end))
      bytes = bytes.subarray(end)
    }
    this.#unread = bytes
  }

  #event(code: number, body: Uint8Array): void {
    const [first = 0, second = 0, third = 0, fourth = 0] = body
    const open = this.#open
    if (code === events.lowEnergy) this.#lowEnergy(body)
    else if (code === events.commandComplete && open?.opcode === (second | (third << 8)))
      open.answer(fourth)
    else if (code === events.commandStatus && open?.opcode === (third | (fourth << 8)))
      open.answer(first)
  }
}

function gone(): Error {
  return new Error('the connection to the Bluetooth controller has ended')
}
