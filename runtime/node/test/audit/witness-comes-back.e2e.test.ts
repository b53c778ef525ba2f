// The witness of an audit log is away when the last entry is signed, and comes back. The log does not grow meanwhile, and has its
// cosignature all the same.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { fileStore, systemRandom } from '@myelin/base/system'
import { folderOf } from '@myelin/fixtures/guard/audit-scene'
import {
  AuditLog,
  encodeNoteKey,
  MemoryAuditStore,
  noteSigner,
  openCheckpoint,
  Witness,
} from '@myelin/guard/audit'
import { MemoryKey } from '@myelin/identity'
import { httpWitness, serveWitness } from '@myelin/node/audit'
import { eventually, VirtualClock } from '@myelin/testkit'

test('a witness that was away cosigns a log that has not grown since', async (t) => {
  const clock = new VirtualClock()
  const signer = noteSigner('note', 'example.org/agents', MemoryKey.generate('ed25519'))
  const cosigner = noteSigner('cosignature', 'witness.example/w1', MemoryKey.generate('ed25519'))
  const store = fileStore(folderOf(t))
  const parts = { clock, logger: silentLogger }
  const start = (port: number) => {
    const witness = new Witness({ signers: [cosigner], logs: [signer.key], store, ...parts })
    return serveWitness({ witness, host: '127.0.0.1', port, logger: silentLogger })
  }
  const before = await start(0)
  const port = Number(new URL(before.url).port)
  await before[Symbol.asyncDispose]()

  const refused = Promise.withResolvers<void>()
  const logger = { log: () => refused.resolve(), child: () => logger }
  await using log = new AuditLog({
    store: new MemoryAuditStore(),
    signer,
    clock,
    logger,
    random: systemRandom,
    witnesses: [httpWitness(`http://127.0.0.1:${port}#${encodeNoteKey(cosigner.key)}`)],
  })
  const fields = { event: 'opened', count: 0, detail: '', timestamp: '' } as const
  await log.append({ kind: 'AUDIT_LOG', fields })
  await log.checkpoint()
  await refused.promise
  await using _ = await start(port)
  const policy = { log: signer.key, witnesses: [cosigner.key], quorum: 1 }
  await eventually(
    async () => {
      if (openCheckpoint(utf8Encode((await log.prove(0)).checkpoint), policy).ok) return true
      await clock.advance(1000)
      return false
    },
    { everyMs: 5 },
  )
  assert.equal(log.head.size, 1)
})
