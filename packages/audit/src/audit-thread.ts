// Writes an audit log in a thread of its own, so that hashing and syncing do not delay messages.

import { parentPort, workerData } from 'node:worker_threads'
import { describeError, readReason } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { archiveEntries } from './audit-archive.ts'
import { AuditDatabase } from './audit-database.ts'
import type { AuditAnswer, AuditQuestion } from './audit-messages.ts'

const port = parentPort
if (port === null) throw new TypeError('this module must run as the thread of an audit log')
const tell = (answer: AuditAnswer) => port.postMessage(answer)
const path = String(workerData)

try {
  let log = AuditDatabase.open(path)
  tell({ kind: 'opened', head: log.head, checkpoint: log.checkpoints().at(-1) })
  port.on('message', (question: AuditQuestion) => {
    try {
      if (question.kind === 'reopen') log = log.reopened()
      tell({ kind: 'answer', value: answerTo(log, question) })
    } catch (error) {
      tell({ kind: 'failed', message: reasonOf(error), reason: readReason(error).reason })
    }
    if (question.kind === 'close') port.close()
  })
} catch (error) {
  tell({ kind: 'failed', message: reasonOf(error), reason: readReason(error).reason })
}

function answerTo(log: AuditDatabase, { kind, asks }: AuditQuestion): unknown {
  switch (kind) {
    case 'append':
      return log.append(asks)
    case 'keepCheckpoint':
      return log.keepCheckpoint(asks.size, asks.note)
    case 'prove':
      return log.prove(asks)
    case 'archive':
      return archiveEntries(log, path, asks.beforeMs)
    case 'reopen':
      return log.head
    case 'close':
      return log[Symbol.dispose]()
  }
}

/** The other side gives the error its code again. */
function reasonOf(error: unknown): string {
  return error instanceof NodeError ? error.message : describeError(error)
}
