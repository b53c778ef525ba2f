// Messages that the program has to answer: requests, mail, and deliveries whose sender waits.

import { programGone } from './door-faults.ts'
import { agentNumberMin, type DoorFrame, type FrameParts } from './door-frame.ts'
import type { Inflow } from './inflow.ts'
import type { Permitted } from './narrowed-agent.ts'

interface Question {
  resolve(answer: DoorFrame): void
  reject(reason: Error): void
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

  /** Takes the frame that answers a question. Others are ignored, because questions can end first. */
  answered(frame: DoorFrame): void {
    this.#open.get(frame.id)?.resolve(frame)
  }

  close(): void {
    for (const { reject } of this.#open.values()) reject(programGone())
  }
}
