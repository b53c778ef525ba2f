// Appends to a log until a write fails; says what was answered, and why it stopped twice.

import { batchOf } from '@myelin/fixtures/guard/audit-scene'
import { NodeError } from '../../base/src/node-error.ts'
import { AuditDatabase } from '../src/audit-database.ts'

const log = AuditDatabase.open(process.argv[2] ?? '')
let reason = ''
for (let i = 0; i < 1000; i += 1) {
  try {
    console.log(log.append(batchOf(log.head.size, 1)).size)
  } catch (error) {
    const text = error instanceof NodeError ? `${error.code} ${error.message}` : String(error)
    if (reason === text) break
    reason = text
  }
}
console.log(`stopped ${reason.replaceAll('\n', ' ')}`)
