// Streams between a program and a peer. Both directions have a window of their own, so a slow reader
// holds up nobody else.

import type { SessionStream } from '@myelin/session'
import { misuse } from './door-faults.ts'
import { type DoorFrame, headBytes, op } from './door-frame.ts'
import { readOptions } from './door-options.ts'
import { openChannel } from './incoming.ts'
import { Inflow } from './inflow.ts'
import { doorCreditBytes } from './limits.ts'
import type { PermittedStream } from './narrowed-agent.ts'
import type { ProgramParts } from './program-parts.ts'

/** Opens a stream to a peer under the number of the frame. */
export async function openStream(
  { id, peer, type }: DoorFrame,
  parts: ProgramParts,
): Promise<void> {
  const opened = await parts.agent.stream(peer, type)
  void carry(opened.stream, enter(opened, id, parts), id, parts)
}

/** Gives the program the streams that peers open with a type. */
export function accept({ id, type, options }: DoorFrame, parts: ProgramParts): void {
  const { agent, questions, write } = parts
  readOptions('accept', options)
  const channel = agent.handleStream(type, (opened) => {
    const number = questions.nextNumber()
    const inflow = enter(opened, number, parts)
    write({ op: op.stream, id: number, number: id, peer: opened.peer, type })
    return carry(opened.stream, inflow, number, parts)
  })
  openChannel(id, undefined, parts, channel)
}

/** Gives a stream its number. If that fails, the stream is cancelled and the error thrown. */
function enter({ stream, check }: PermittedStream, id: number, parts: ProgramParts): Inflow {
  const { write } = parts
  const inflow = new Inflow(doorCreditBytes, write)
  const outflow = new Outflow(stream, (bytes) => write({ op: op.credit, id, number: bytes }))
  let isFinished = false
  const close = () => {
    inflow.close()
    // What the program has finished still arrives.
    if (!isFinished) stream.reset()
    stream.stop()
  }
  const end = () => {
    isFinished = true
    stream.finish()
  }
  try {
    check()
    parts.open(id, {
      grant: (bytes) => inflow.grant(bytes),
      data: (payload) => outflow.take(payload),
      end,
      review: check,
      close,
    })
  } catch (error) {
    close()
    throw error
  }
  return inflow
}

/** Carries the bytes of the peer to the program, and waits until both directions have ended. */
async function carry(
  stream: SessionStream,
  inflow: Inflow,
  id: number,
  { write, finish, forget }: ProgramParts,
): Promise<void> {
  try {
    for await (const payload of stream) await inflow.deliver({ op: op.data, id, payload })
    if (inflow.isClosed) return
    write({ op: op.end, id })
    await stream.closed()
    if (!inflow.isClosed) forget(id)
  } catch (error) {
    if (!inflow.isClosed) finish(id, error)
  }
}

/** Bytes from the program to the peer. Credit returns when the session has taken them. */
class Outflow {
  readonly #stream: SessionStream
  readonly #grant: (bytes: number) => void
  #openBytes = 0
  #takenBytes = 0
  #isWaiting = false

  constructor(stream: SessionStream, grant: (bytes: number) => void) {
    this.#stream = stream
    this.#grant = grant
  }

  take(payload: Buffer): void {
    const bytes = payload.length + headBytes
    if (this.#openBytes >= doorCreditBytes) throw misuse('the program sent more than its credit')
    this.#openBytes += bytes
    this.#takenBytes += bytes
    if (this.#stream.write(payload)) this.#return()
    else if (!this.#isWaiting) {
      this.#isWaiting = true
      this.#stream.drained().then(this.#drained, () => {})
    }
  }

  readonly #drained = (): void => {
    this.#isWaiting = false
    this.#return()
  }

  /** Returns credit a quarter of the window at a time. */
  #return(): void {
    if (this.#isWaiting || this.#takenBytes < doorCreditBytes / 4) return
    this.#openBytes -= this.#takenBytes
    this.#grant(this.#takenBytes)
    this.#takenBytes = 0
  }
}
