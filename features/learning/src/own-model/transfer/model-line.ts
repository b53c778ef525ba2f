// The worker's side of weights that travel in pieces (model-pieces.ts).

import { concatBytes, emptyBytes } from '@myelin/base'
import type { WorkerAgent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { demand } from '../errors.ts'
import { modelMessageBytesMax, modelPieceBytes } from '../limits.ts'

/** How long a message with weights may take on a slow line. */
const stallMs = 600_000
const fileBytesMax = 2 ** 31

export class ModelLine {
  readonly #agent: WorkerAgent
  readonly #coordinator: AgentId
  /** The options of a request with weights. */
  readonly how: { readonly stallMs: number; readonly signal: AbortSignal }

  constructor(agent: WorkerAgent, coordinator: AgentId, signal: AbortSignal) {
    this.#agent = agent
    this.#coordinator = coordinator
    this.how = { stallMs, signal }
  }

  /** Resolves to undefined if the round has gone on without this worker. */
  async fetch(size: number): Promise<Uint8Array | undefined> {
    const isPossible = size > 0 && size <= fileBytesMax
    demand(isPossible, 'LEARNING_TASK_INVALID', 'a task has weights of an impossible size')
    const pieces: Uint8Array[] = []
    for (let term = 0; term < size; ) {
      const { action, body } = await this.ask({ action: 'get-piece', term, body: emptyBytes })
      if (action !== 'piece' || !body?.length) return undefined
      pieces.push(new Uint8Array(body))
      term += body.length
    }
    return concatBytes(...pieces)
  }

  /** Sends what does not fit one message, and resolves to the rest, or to undefined if it is too late. */
  async sendAhead(file: Uint8Array): Promise<Uint8Array | undefined> {
    let term = 0
    for (; file.length - term > modelMessageBytesMax; term += modelPieceBytes) {
      const body = file.subarray(term, term + modelPieceBytes)
      const { action } = await this.ask({ action: 'put-piece', term, body })
      if (action !== 'stored') return undefined
    }
    return file.subarray(term)
  }

  async ask(question: Coordination): Promise<Partial<Coordination>> {
    const answer = await this.#agent.request(this.#coordinator, 'coordination', question, this.how)
    return answer.type === 'coordination' ? (answer.payload as Coordination) : {}
  }
}
