// The worker's side of weights that travel in streams (file-stream.ts), or in pieces if one side has none
// (model-pieces.ts). It keeps the last weights, and what it has of the next ones.

import { concatBytes, emptyBytes, MyelinError } from '@myelin/base'
import { count } from '@myelin/base/check'
import type { Agent, WorkerAgent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, TaskAssignment } from '@myelin/wire'
import { shown } from '../coordination/work.ts'
import { demand, LearningError } from '../errors.ts'
import {
  modelFileBytesMax,
  modelInlineBytesMax,
  modelMessageBytesMax,
  modelPieceBytes,
} from '../limits.ts'
import { ArrivingFile, hashOf } from '../transfer/arriving-file.ts'
import { areCopies, type Copy, copiesOf, foundIn } from '../transfer/copies.ts'
import { broken, FileStream, streamTypes } from '../transfer/file-stream.ts'

/** How long a message with weights may take on a slow line. */
const stallMs = 600_000

export type LineAgent = WorkerAgent & Partial<Pick<Agent, 'stream'>>

/** A file that is ready to leave. Only one with a hash goes in a stream. */
export interface Outgoing {
  readonly file: Uint8Array
  readonly stream?: { readonly hash: string; readonly copies: readonly Copy[] }
}

export class ModelLine {
  readonly #agent: LineAgent
  /** The options of a request with weights. */
  readonly how: { readonly stallMs: number; readonly signal: AbortSignal }
  #weights: { readonly hash: string; readonly file: Uint8Array } | undefined
  #arriving: ArrivingFile | undefined

  constructor(agent: LineAgent, signal: AbortSignal) {
    this.#agent = agent
    this.how = { stallMs, signal }
  }

  /** Resolves to undefined if the round has gone on without this worker. Do not change the result. */
  async fetch(
    from: AgentId,
    { parameters, body }: TaskAssignment,
  ): Promise<Uint8Array | undefined> {
    const { modelBytes: bytes, modelHash: hash } = parameters
    if (typeof hash !== 'string') this.#weights = undefined
    if (bytes === undefined) return body
    const isPossible = count.accepts(bytes) && bytes > 0 && bytes <= modelFileBytesMax
    demand(isPossible, 'LEARNING_TASK_INVALID', 'a task has weights of an impossible size')
    if (typeof hash !== 'string') return await this.#fetchPieces(from, bytes)
    if (this.#weights?.hash === hash) return this.#weights.file
    return await this.#inStream(from, 'download', (stream) => this.#download(stream, hash, bytes))
  }

  /** An update leaves out what the coordinator has already. */
  prepare(file: Uint8Array, isUpdate: boolean): Outgoing {
    const base = this.#weights?.file
    if (base === undefined || file.length <= modelInlineBytesMax) return { file }
    const copies = isUpdate ? copiesOf(file, foundIn(base)) : []
    return { file, stream: { hash: hashOf(file), copies } }
  }

  /** Sends what the message of a result does not carry, and resolves to the rest, or to undefined if it is too late. */
  async sendAhead(to: AgentId, taskId: string, { file, stream: terms }: Outgoing) {
    if (terms === undefined) return await this.#sendPieces(to, file)
    return await this.#inStream(to, 'upload', async (stream) => {
      stream.say({ taskId, bytes: file.length, ...terms })
      const { from, ...refusal } = await stream.line()
      if (!count.accepts(from)) return tooLate(refusal)
      await stream.send(file, from, terms.copies, () => {})
      stream.finish()
      const answer = await stream.line()
      return answer.isStored === true ? emptyBytes : tooLate(answer)
    })
  }

  async ask(to: AgentId, question: Coordination): Promise<Partial<Coordination>> {
    const answer = await this.#agent.request(to, 'coordination', question, this.how)
    return answer.type === 'coordination' ? (answer.payload as Coordination) : {}
  }

  async #download(stream: FileStream, hash: string, bytes: number) {
    const begun = this.#arriving
    const file =
      begun?.hash === hash && begun.bytes === bytes ? begun : new ArrivingFile(hash, bytes)
    const base = this.#weights?.file ?? emptyBytes
    this.#arriving = file
    stream.say({ hash, from: file.length, base: this.#weights?.hash })
    stream.finish()
    const { copies, ...refusal } = await stream.line()
    if (!areCopies(copies, bytes, base.length)) return tooLate(refusal)
    await stream.receive(file, copies, base, () => {})
    this.#arriving = undefined
    this.#weights = (await file.verify()) ? { hash, file: file.stored as Uint8Array } : undefined
    if (this.#weights === undefined) throw broken('does not have the hash that names it')
    return this.#weights.file
  }

  /** However a stream ends early, another one can go on. */
  async #inStream<Value>(
    to: AgentId,
    direction: keyof typeof streamTypes,
    work: (stream: FileStream) => Promise<Value>,
  ): Promise<Value> {
    const { signal } = this.how
    using stream = new FileStream(await this.#agent.stream!(to, streamTypes[direction], { signal }))
    const stop = () => stream[Symbol.dispose]()
    signal.addEventListener('abort', stop)
    try {
      return await work(stream)
    } catch (error) {
      if (error instanceof LearningError || !(error instanceof MyelinError)) throw error
      throw broken(`has ended early: ${error.message}`)
    } finally {
      signal.removeEventListener('abort', stop)
    }
  }

  async #fetchPieces(from: AgentId, size: number): Promise<Uint8Array | undefined> {
    const pieces: Uint8Array[] = []
    for (let term = 0; term < size; ) {
      const { action, body } = await this.ask(from, { action: 'get-piece', term, body: emptyBytes })
      if (action !== 'piece' || !body?.length) return undefined
      pieces.push(new Uint8Array(body))
      term += body.length
    }
    return concatBytes(...pieces)
  }

  async #sendPieces(to: AgentId, file: Uint8Array): Promise<Uint8Array | undefined> {
    let term = 0
    for (; file.length - term > modelMessageBytesMax; term += modelPieceBytes) {
      const body = file.subarray(term, term + modelPieceBytes)
      const { action } = await this.ask(to, { action: 'put-piece', term, body })
      if (action !== 'stored') return undefined
    }
    return file.subarray(term)
  }
}

/** Throws unless the coordinator has said that it is too late. */
function tooLate({ refused, reason }: Readonly<Record<string, unknown>>): undefined {
  if (refused === 'too-late') return undefined
  if (refused !== 'rejected') throw broken('has an answer that cannot be read')
  throw refusedUpdate(typeof reason === 'string' ? reason : 'no reason was given')
}

export function refusedUpdate(reason: string, round?: number): LearningError {
  const update = round === undefined ? 'the update' : `the update of round ${round}`
  return new LearningError('LEARNING_WEIGHTS_INVALID', `${update} was refused: ${shown(reason)}`)
}
