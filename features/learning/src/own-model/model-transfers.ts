// The coordinator's side of weights that travel in streams (file-stream.ts). Each worker has one stream at a time, and
// one upload, which waits for the message that names its examples.

import { type Clock, describeError, MyelinError } from '@myelin/base'
import { count } from '@myelin/base/check'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { ArrivingFile } from '../transfer/arriving-file.ts'
import { areCopies } from '../transfer/copies.ts'
import { FileStream, type SessionStream, streamTypes } from '../transfer/file-stream.ts'
import type { UnnamedFiles } from '../transfer/unnamed-file.ts'
import type { GlobalModel } from './global-model.ts'
import type { ModelEvent } from './model-events.ts'

/** A transfer that takes longer is reported so often. */
const reportMs = 2_000
/** A transfer has advanced when it is so much further than ever before. */
const advanceBytes = 64 * 1024

/** What a worker may upload at present. */
export interface UploadTerms {
  readonly bytesMax: number
  /** Where a file of this size lies. Undefined is the memory. */
  diskFor(bytes: number): UnnamedFiles | undefined
  spareFor?(bytes: number): Uint8Array | undefined
  /** The weights of its task. */
  readonly base: Uint8Array
}

interface TransferParts {
  readonly agent: Agent
  readonly clock: Clock
  /** The weights that a worker has a task for. */
  downloadOf(worker: AgentId): GlobalModel | undefined
  uploadOf(worker: AgentId, taskId: string): UploadTerms | undefined
  onAdvance(worker: AgentId): void
  /** The upload of a worker cannot be taken. */
  onFault(worker: AgentId, taskId: string, reason: string): void
  readonly onEvent?: ((event: ModelEvent) => void) | undefined
}

interface Serving {
  readonly stream: FileStream
  readonly ended: Promise<void>
}

export class ModelTransfers implements AsyncDisposable {
  readonly #parts: TransferParts
  readonly #handlers = new DisposableStack()
  readonly #serving = new Map<AgentId, Serving>()
  readonly #uploads = new Map<AgentId, ArrivingFile>()
  /** How far each worker has ever come in each direction. */
  readonly #furthest = new Map<string, number>()

  constructor(parts: TransferParts) {
    this.#parts = parts
    const handle = (type: string, work: (stream: FileStream, from: AgentId) => Promise<void>) =>
      parts.agent.handleStream(type, (opened, from) => this.#serve(opened, from, work))
    this.#handlers.use(handle(streamTypes.download, (...all) => this.#download(...all)))
    this.#handlers.use(handle(streamTypes.upload, (...all) => this.#upload(...all)))
  }

  /** The caller disposes of it. */
  take(worker: AgentId): ArrivingFile | undefined {
    const upload = this.#uploads.get(worker)
    if (upload?.isWhole !== true) return undefined
    this.#uploads.delete(worker)
    return upload
  }

  /** Ends all streams, and drops what has arrived. */
  async clear(): Promise<void> {
    await Promise.all([...this.#serving.values()].map(stop))
    const uploads = [...this.#uploads.values()]
    this.#uploads.clear()
    this.#furthest.clear()
    await Promise.all(uploads.map((upload) => upload[Symbol.asyncDispose]()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#handlers.dispose()
    await this.clear()
  }

  /** A worker may be back before its old connection is known to be dead. */
  async #serve(
    opened: SessionStream,
    worker: AgentId,
    work: (stream: FileStream, from: AgentId) => Promise<void>,
  ): Promise<void> {
    using stream = new FileStream(opened)
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const before = this.#serving.get(worker)
    const serving = { stream, ended }
    this.#serving.set(worker, serving)
    try {
      if (before !== undefined) await stop(before)
      await work(stream, worker)
      stream.finish()
    } catch (error) {
      // The worker sees the reset, and goes on with another stream.
      if (!(error instanceof MyelinError)) throw error
    } finally {
      if (this.#serving.get(worker) === serving) this.#serving.delete(worker)
      resolve()
    }
  }

  async #download(stream: FileStream, worker: AgentId): Promise<void> {
    const { hash, from, base } = await stream.line()
    const model = this.#parts.downloadOf(worker)
    if (model === undefined || model.version.hash !== hash || !count.accepts(from))
      return stream.say({ refused: 'too-late' })
    stream.expect()
    const { file, version } = model
    const copies = version.changes && version.changes.base === base ? version.changes : version
    stream.say({ copies: copies.copies })
    await stream.send(file, from, copies.copies, this.#progress(worker, 'down', file.length))
  }

  async #upload(stream: FileStream, worker: AgentId): Promise<void> {
    const { taskId, hash, bytes, copies } = await stream.line()
    if (typeof taskId !== 'string') return stream.say({ refused: 'too-late' })
    const terms = this.#parts.uploadOf(worker, taskId)
    if (terms === undefined) return stream.say({ refused: 'too-late' })
    const refuse = (reason: string) => {
      // A file that is broken must not go on.
      void this.#uploads
        .get(worker)
        ?.[Symbol.asyncDispose]()
        .catch(() => {})
      this.#uploads.delete(worker)
      this.#parts.onFault(worker, taskId, reason)
      stream.say({ refused: 'rejected', reason })
    }
    if (!count.accepts(bytes) || bytes > terms.bytesMax)
      return refuse('the update is far larger than the model; send only its tensors')
    if (typeof hash !== 'string' || !areCopies(copies, bytes, terms.base.length))
      return refuse('the description of the update cannot be read')
    stream.expect()
    try {
      const upload = await this.#resume(worker, hash, bytes, terms)
      stream.say({ from: upload.length })
      await stream.receive(upload, copies, terms.base, this.#progress(worker, 'up', bytes))
      if (await upload.verify()) stream.say({ isStored: true })
      else refuse('the update does not have the hash that names it')
    } catch (error) {
      if (error instanceof MyelinError) throw error
      refuse(`the coordinator cannot store the update (${describeError(error)})`)
    }
  }

  async #resume(worker: AgentId, hash: string, bytes: number, terms: UploadTerms) {
    const begun = this.#uploads.get(worker)
    if (begun?.hash === hash && begun.bytes === bytes) return begun
    const upload = new ArrivingFile(hash, bytes, terms.diskFor(bytes), terms.spareFor?.(bytes))
    this.#uploads.set(worker, upload)
    await begun?.[Symbol.asyncDispose]()
    return upload
  }

  #progress(worker: AgentId, direction: 'down' | 'up', total: number): (bytes: number) => void {
    const { clock, onEvent, onAdvance } = this.#parts
    const key = `${worker} ${direction}`
    let [reportedMs, isReported] = [clock.monotonicMs(), false]
    return (bytes) => {
      if (bytes >= (this.#furthest.get(key) ?? 0) + advanceBytes) {
        this.#furthest.set(key, bytes)
        onAdvance(worker)
      }
      const nowMs = clock.monotonicMs()
      if (bytes === total ? !isReported : nowMs - reportedMs < reportMs) return
      ;[reportedMs, isReported] = [nowMs, bytes < total]
      onEvent?.({ kind: 'transfer', worker, direction, bytes, total })
    }
  }
}

function stop({ stream, ended }: Serving): Promise<void> {
  stream[Symbol.dispose]()
  return ended
}
