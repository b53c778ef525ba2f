// An audit log in a file, written by a thread of its own.

import type { Worker } from 'node:worker_threads'
import { startThread } from '@myelin/base/system'
import type { MerkleRange, TreeHead } from '@myelin/crypto'
import type { NodeError } from '@myelin/feature'
import type { AuditBatch, AuditStore } from '@myelin/guard/audit'
import { auditError } from './audit-database.ts'
import type { AuditAnswer, AuditQuestion, AuditQuestions } from './audit-messages.ts'
import { threadCode } from './audit-thread-code.ts'

type Asked = PromiseWithResolvers<unknown>

export class SqliteAuditStore implements AuditStore {
  readonly checkpoint: string | undefined
  readonly #worker: Worker
  /** Open questions, the oldest first. */
  readonly #asked: Asked[]
  #head: TreeHead
  #isClosed = false
  #died: NodeError | undefined

  private constructor(worker: Worker, asked: Asked[], opened: AuditAnswer & { kind: 'opened' }) {
    this.#worker = worker
    this.#asked = asked
    this.#head = opened.head
    this.checkpoint = opened.checkpoint
    worker.on('exit', () => {
      this.#died = auditError('the thread of the audit log has ended; restart the agent')
    })
    // An idle log does not keep the process alive.
    worker.unref()
  }

  /** Opens the log at `path`, or creates it. Rejects with `NODE_AUDIT`. */
  static async open(path: string): Promise<SqliteAuditStore> {
    const options = { workerData: path, name: 'myelin-audit' }
    const from = { url: import.meta.url, code: threadCode }
    const worker = startThread('audit-thread', from, options)
    const opened = Promise.withResolvers<unknown>()
    const asked: Asked[] = [opened]
    worker.on('message', (answer: AuditAnswer) => {
      const question = asked.shift()
      if (asked.length === 0) worker.unref()
      if (answer.kind === 'failed')
        question?.reject(auditError(answer.message, undefined, answer.reason))
      else question?.resolve(answer.kind === 'answer' ? answer.value : answer)
    })
    const died = (cause?: unknown) => {
      const error = auditError('the thread of the audit log has ended; restart the agent', cause)
      for (const question of asked.splice(0)) question.reject(error)
    }
    worker.on('error', died)
    worker.on('exit', () => died())
    try {
      const answer = (await opened.promise) as AuditAnswer & { kind: 'opened' }
      return new SqliteAuditStore(worker, asked, answer)
    } catch (error) {
      await worker.terminate()
      throw error
    }
  }

  get head(): TreeHead {
    return this.#head
  }

  async append(batch: AuditBatch): Promise<TreeHead> {
    const { buffer, byteOffset, byteLength } = batch.bundle
    // A buffer that holds nothing else is transferred instead of copied.
    const isOwn = byteOffset === 0 && byteLength === buffer.byteLength
    const transfer = isOwn && buffer instanceof ArrayBuffer ? [buffer] : []
    this.#head = await this.#ask('append', batch, transfer)
    return this.#head
  }

  async keepCheckpoint(size: number, note: string): Promise<void> {
    await this.#ask('keepCheckpoint', { size, note })
  }

  prove(range: MerkleRange): Promise<readonly Uint8Array[]> {
    return this.#ask('prove', range)
  }

  async reopen(): Promise<TreeHead> {
    this.#head = await this.#ask('reopen', undefined)
    return this.#head
  }

  /** Moves old entries out of the log, which keeps their hashes. Returns their number. */
  archive(beforeMs: number): Promise<number> {
    return this.#ask('archive', { beforeMs })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return
    const closed = this.#ask('close', undefined)
    this.#isClosed = true
    await closed.catch(() => {})
    await this.#worker.terminate()
  }

  #ask<Kind extends keyof AuditQuestions>(
    kind: Kind,
    asks: AuditQuestions[Kind]['asks'],
    transfer: readonly ArrayBuffer[] = [],
  ): Promise<AuditQuestions[Kind]['answers']> {
    if (this.#isClosed) return Promise.reject(auditError('the audit log is closed'))
    if (this.#died !== undefined) return Promise.reject(this.#died)
    const asked = Promise.withResolvers<unknown>()
    this.#asked.push(asked)
    this.#worker.ref()
    this.#worker.postMessage({ kind, asks } as AuditQuestion, transfer)
    return asked.promise as Promise<AuditQuestions[Kind]['answers']>
  }
}
