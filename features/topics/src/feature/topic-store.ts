// The database of retained topics while it is open, with its logs and readers. It is created at its
// first use, and opened anew by the first call after a failure.

import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { FeatureHost } from '@myelin/feature'
import { Consumer, type ConsumerParts } from '../consumer.ts'
import { topicError } from '../errors.ts'
import { type ReaderName, ReaderRows } from '../reader-rows.ts'
import type { Retention } from '../retained-list.ts'
import { StoredLog } from '../stored-log.ts'
import { TopicDatabase } from '../topic-database.ts'
import { databaseFile, topicsFolder } from './names.ts'

type Host = Pick<FeatureHost, 'fabric' | 'home' | 'clock' | 'random' | 'logger'>

export class TopicStore {
  /** Why the last write has failed, until the database is open again. */
  failure: Error | undefined
  readonly #host: Host
  readonly #folder: string | undefined
  readonly #logs = new Map<string, StoredLog>()
  readonly #consumers = new Map<string, Consumer>()
  #open: TopicDatabase | undefined
  #closing: Promise<void> | undefined

  constructor(host: Host) {
    const { path } = host.home
    this.#host = host
    this.#folder = path && join(path, topicsFolder)
  }

  get exists(): boolean {
    return this.#open !== undefined || (this.#folder !== undefined && existsSync(this.#folder))
  }

  get consumers(): readonly Consumer[] {
    return [...this.#consumers.values()]
  }

  get database(): TopicDatabase {
    if (this.#open !== undefined) return this.#open
    if (this.#closing !== undefined) throw this.failure ?? this.#host.fabric.closeSignal.reason
    const folder = this.#folder
    if (folder !== undefined) mkdirSync(folder, { recursive: true, mode: 0o700 })
    this.#open = new TopicDatabase(folder && join(folder, databaseFile), (error) =>
      this.#fail(error),
    )
    this.failure = undefined
    return this.#open
  }

  logOf(retention: Retention): StoredLog {
    const { fabric, clock } = this.#host
    const { topic } = retention
    const log =
      this.#logs.get(topic) ??
      new StoredLog({ database: this.database, clock, self: fabric.id }, topic, retention)
    this.#logs.set(topic, log)
    log.limits = retention
    return log
  }

  deleteLog(retention: Retention): void {
    this.logOf(retention).delete()
    this.#logs.delete(retention.topic)
  }

  consumerOf(name: ReaderName, parts: Pick<ConsumerParts, 'log' | 'keep'>): Consumer {
    const { clock, fabric, random, logger } = this.#host
    const { drain } = fabric
    const deleted = (): void => void this.#consumers.delete(keyOf(name))
    const consumer =
      this.#consumers.get(keyOf(name)) ??
      new Consumer(
        { database: this.database, clock, drain, random, logger, deleted, ...parts },
        name,
      )
    this.#consumers.set(keyOf(name), consumer)
    return consumer
  }

  deleteReader(name: ReaderName): void {
    const consumer = this.#consumers.get(keyOf(name))
    this.#consumers.delete(keyOf(name))
    const message = `the reader "${name.name}" of "${name.topic}" was forgotten; open it again to begin anew`
    if (consumer === undefined) new ReaderRows(this.database, name).delete()
    else consumer.delete(topicError('TOPIC_UNKNOWN', message))
  }

  async close(failure?: Error): Promise<void> {
    const open = this.#open
    for (const consumer of this.#consumers.values()) consumer.close(failure)
    this.#consumers.clear()
    this.#logs.clear()
    this.#open = undefined
    this.#closing = open?.close() ?? this.#closing ?? Promise.resolve()
    await this.#closing
  }

  #fail(failure: Error): void {
    const { logger, fabric } = this.#host
    if (this.#open === undefined) return
    this.failure = failure
    logger.log('error', 'topic-store-failed', { reason: failure.message })
    const reopen = () => {
      if (!fabric.closeSignal.aborted) this.#closing = undefined
    }
    this.close(failure).then(reopen, reopen)
  }
}

function keyOf({ source, topic, name }: ReaderName): string {
  return JSON.stringify([source, topic, name])
}
