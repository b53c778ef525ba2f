// Messages that the program has to answer: requests, mail, and deliveries whose sender waits.

import { failureOf, programGone } from '../protocol/door-faults.ts'
import { agentNumberMin, type DoorFrame, type FrameParts, op } from '../protocol/door-frame.ts'
import type { Inflow } from './inflow.ts'
import type { ArrivedMessage, Permitted } from './permitted.ts'

interface Question {
  resolve(answer: DoorFrame): void
  reject(reason: Error): void
  /** Whether it gets `part` and `end` too. */
  readonly takesParts?: boolean
}

/** Makes the result of a handler from the program's `answer`, or throws for its `fail`. */
export function resultOf(answer: DoorFrame, message: ArrivedMessage, isExact: boolean): unknown {
  if (answer.op === op.fail) {
    // The text of a refusal reaches the peer.
    message.check()
    throw failureOf(answer.payload, isExact)
  }
  // An empty answer confirms a request of any type, as that of a handler without a result does.
  if (!message.isRequest || (answer.type === '' && answer.payload.length === 0)) return undefined
  return message.reply({ type: answer.type || message.type, payload: answer.payload })
}

export class Questions {
  readonly #open = new Map<number, Question>()
  #next = agentNumberMin

  /** The next number that the agent chooses, for a question or a stream. */
  nextNumber(): number {
    const number = this.#next
    this.#next = number === 2 ** 32 - 1 ? agentNumberMin : number + 1
    return number
  }

  /**
   * Delivers a message and resolves with the frame that answers it, of op `answer` or `fail`.
   * Rejects if the program leaves before.
   */
  async ask(parts: FrameParts, inflow: Inflow, source: Permitted): Promise<DoorFrame> {
    const number = this.nextNumber()
    const answer = new Promise<DoorFrame>((resolve, reject) => {
      this.#open.set(number, { resolve, reject })
    })
    try {
      await Promise.race([inflow.deliver({ ...parts, number }, source), answer])
      return await answer
    } finally {
      this.#open.delete(number)
    }
  }

  expect(number: number, question: Question): void {
    this.#open.set(number, question)
  }

  forget(number: number): void {
    this.#open.delete(number)
  }

  /** Returns false unless the frame is an answer. One without a question is ignored, because questions can end first. */
  take(frame: DoorFrame): boolean {
    const isLast = frame.op === op.answer || frame.op === op.fail
    if (!isLast && frame.op !== op.part && frame.op !== op.end) return false
    const question = this.#open.get(frame.id)
    if (isLast || question?.takesParts) question?.resolve(frame)
    // A stream has an `end` too.
    return frame.op !== op.end || question !== undefined
  }

  close(): void {
    for (const { reject } of this.#open.values()) reject(programGone())
  }
}
