import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { hmac, type TreeHead } from '@myelin/crypto'
import {
  type AuditBatch,
  authenticationRecord,
  decodeAuditRecord,
  decodeCheckpoint,
  decodeLogProof,
  decodeNote,
  encodeAuditRecord,
  encodeLogProof,
  MemoryAuditStore,
  type Opening,
  verifyLogProof,
} from '@myelin/guard/audit'
import { AgentKeys } from '@myelin/identity'
import { eventually, SeededRandom, verifies } from '@myelin/testkit'
import { bytesOf, origin, refusalRecord, scene } from './audit-scene.ts'

const peer = AgentKeys.generate(new SeededRandom(1n)).agent

const sizeOf = (note: string) => {
  const decoded = decodeNote(utf8Encode(note))
  const checkpoint = decoded.ok ? decodeCheckpoint(decoded.value.text) : decoded
  assert.ok(checkpoint.ok)
  return checkpoint.value.size
}

test('NEURAL_NET_AUTH has the fields of document 002, and no others', () => {
  verifies('R191')
  const record = authenticationRecord({
    event: 'peer_authenticated',
    peer,
    certificateCn: 'worker-7',
    organization: 'Example',
    capabilities: 0x2f,
    atMs: Date.UTC(2026, 0, 2, 3, 4, 5, 6),
  })
  assert.equal(
    utf8Decode(encodeAuditRecord(record)),
    `{"NEURAL_NET_AUTH":{"capabilities":"0000002f","certificate_cn":"worker-7","event":"peer_authenticated",` +
      `"organization":"Example","peer_id":"${peer}","timestamp":"2026-01-02T03:04:05.006Z"}}`,
  )
})

test('records get their indexes in order, and those of one turn become durable together', async () => {
  const batches: number[] = []
  class CountingStore extends MemoryAuditStore {
    override append(batch: AuditBatch): Promise<TreeHead> {
      batches.push(batch.count)
      return super.append(batch)
    }
  }
  const { log, clock } = scene({ store: new CountingStore() })
  const appended = Array.from({ length: 500 }, (_, i) => log.append(refusalRecord(clock, `${i}`)))
  assert.deepEqual(
    await Promise.all(appended),
    Array.from({ length: 500 }, (_, i) => i),
  )
  assert.deepEqual(batches, [500])
})

test('every entry can be proved by a file that stands alone', async () => {
  verifies('R074')
  const { log, clock, signer } = scene()
  const records = Array.from({ length: 300 }, (_, i) => refusalRecord(clock, `entry ${i}`))
  await Promise.all(records.map((record) => log.append(record)))
  const policy = { log: signer.key, witnesses: [], quorum: 0 }
  for (const index of [0, 1, 255, 256, 299]) {
    const file = utf8Encode(encodeLogProof(await log.prove(index)))
    const proof = decodeLogProof(file)
    assert.ok(proof.ok)
    const entry = encodeAuditRecord(records[index] as (typeof records)[0])
    assert.ok(verifyLogProof(proof.value, entry, policy).ok, `entry ${index}`)
    const other = encodeAuditRecord(refusalRecord(clock, 'never happened'))
    assert.deepEqual(verifyLogProof(proof.value, other, policy), {
      ok: false,
      fault: 'entry_not_in_log',
    })
  }
  await assert.rejects(log.prove(300), { code: 'GUARD_AUDIT_RANGE' })
})

test('a checkpoint comes after 256 entries or a second, and only where something is new', async () => {
  const { log, clock, store } = scene()
  await log.append(refusalRecord(clock, 'one'))
  assert.deepEqual(store.checkpoints(), [])
  await clock.advance(999)
  assert.deepEqual(store.checkpoints(), [])
  await clock.advance(1)
  // Signing is done by another thread, for which virtual time does not wait.
  await eventually(() => store.checkpoints().length === 1)
  await clock.advance(60_000)
  assert.deepEqual(store.checkpoints().map(sizeOf), [1])
  await Promise.all(Array.from({ length: 256 }, () => log.append(refusalRecord(clock, 'many'))))
  await eventually(() => store.checkpoints().length === 2)
  assert.deepEqual(store.checkpoints().map(sizeOf), [1, 257])
})

test('after a failed write nothing is answered and nothing follows', async () => {
  class FullStore extends MemoryAuditStore {
    override append(batch: AuditBatch): Promise<TreeHead> {
      return this.size < 3 ? super.append(batch) : Promise.reject(new Error('the disk is full'))
    }
  }
  const reasons: string[] = []
  const store = new FullStore()
  const { log, clock } = scene({ store, stopped: ({ message }) => reasons.push(message) })
  await Promise.all(['a', 'b', 'c'].map((text) => log.append(refusalRecord(clock, text))))
  const failing = log.append(refusalRecord(clock, 'd'))
  await assert.rejects(failing, { code: 'GUARD_AUDIT_STOPPED', message: /the disk is full/ })
  await assert.rejects(log.append(refusalRecord(clock, 'e')), { code: 'GUARD_AUDIT_STOPPED' })
  assert.equal(reasons.length, 1)
  assert.equal(store.size, 3)
})

test('more than the queue holds, and an entry above its bound, are refused at once', {
  tags: ['slow'],
}, async () => {
  const stuck = Promise.withResolvers<TreeHead>()
  class StuckStore extends MemoryAuditStore {
    override append(): Promise<TreeHead> {
      return stuck.promise
    }
  }
  const { log, clock } = scene({ store: new StuckStore() })
  const long = refusalRecord(clock, 'x'.repeat(65_535))
  await assert.rejects(log.append(long), { code: 'GUARD_AUDIT_FULL' })
  const record = refusalRecord(clock, 'waits')
  const waiting = Array.from({ length: 65_536 }, () => log.append(record))
  await assert.rejects(log.append(record), { code: 'GUARD_AUDIT_FULL', kind: 'recoverable' })
  stuck.reject(new Error('gone'))
  const ended = await Promise.allSettled(waiting)
  assert.ok(ended.every(({ status }) => status === 'rejected'))
})

test('personal data is logged as a commitment that only its opening explains', async () => {
  let openings: readonly Opening[] = []
  class OpenStore extends MemoryAuditStore {
    override append(batch: AuditBatch): Promise<TreeHead> {
      openings = batch.openings
      return super.append(batch)
    }
  }
  const store = new OpenStore()
  const { log } = scene({ store, personalFields: ['certificate_cn', 'organization'] })
  const certificateCn = 'Ada Lovelace'
  await log.append(
    authenticationRecord({ event: 'peer_authenticated', peer, certificateCn, atMs: 0 }),
  )
  const [entry] = store.entries(0, 1)
  const record = decodeAuditRecord(entry as Uint8Array)
  assert.ok(record.ok)
  assert.doesNotMatch(utf8Decode(entry as Uint8Array) ?? '', /Ada/)
  const [opening] = openings
  assert.ok(opening && openings.length === 1, 'an empty organization tells nothing')
  assert.equal(opening.text, certificateCn)
  // HMAC-SHA-256 over the canonical JSON of field and text, written out.
  const expected = hmac('sha256', opening.salt, utf8Encode('["certificate_cn","Ada Lovelace"]'))
  const { commitment } = record.value.fields.certificate_cn as { readonly commitment: string }
  assert.deepEqual(bytesOf(commitment), expected)
})

test('while the key cannot sign, the log goes on and tries once an interval', async () => {
  let tries = 0
  const { key } = scene().signer
  const sign = () => {
    tries += 1
    return Promise.reject(new Error('the module is unplugged'))
  }
  const { log, clock, store } = scene({ signer: { key, sign }, checkpointEntries: 1 })
  for (let i = 0; i < 20; i += 1) await log.append(refusalRecord(clock, `${i}`))
  await eventually(() => tries === 1)
  for (let second = 2; second <= 4; second += 1) {
    await clock.advance(1000)
    await eventually(() => tries === second)
  }
  assert.equal(store.size, 20)
  await assert.rejects(log.checkpoint(), /unplugged/)
})

test('a field that JSON cannot say is refused, not thrown', async () => {
  const { log, clock } = scene()
  const half = log.append(refusalRecord(clock, '\ud83d'))
  await assert.rejects(half, { code: 'WIRE_CANONICAL_VALUE' })
})

test('a log in memory has a bound', { tags: ['slow'] }, async () => {
  const store = new MemoryAuditStore()
  const count = 65_536
  // Empty entries: only their lengths.
  const batch = { bundle: new Uint8Array(2 * count), count, openings: [] }
  for (let i = 0; i < 4; i += 1) await store.append(batch)
  await assert.rejects(store.append(batch), { code: 'GUARD_AUDIT_FULL', message: /in memory/ })
})

test('a closed log has a checkpoint over its last entry and takes no more', async () => {
  const { log, clock, store } = scene()
  void log.append(refusalRecord(clock, 'last'))
  await log.close()
  assert.deepEqual(store.checkpoints().map(sizeOf), [1])
  assert.match(store.checkpoints()[0] ?? '', new RegExp(`^${origin}\n1\n`))
  await assert.rejects(log.append(refusalRecord(clock, 'late')), { code: 'GUARD_AUDIT_STOPPED' })
  assert.equal(clock.timersPending, 0)
})
