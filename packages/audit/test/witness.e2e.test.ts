// Witnesses over HTTP: what they answer (C2SP tlog-witness v1), and that a log that shows two histories is found out.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { fileStore, systemClock, systemRandom } from '@myelin/base/system'
import { folderOf } from '@myelin/fixtures/guard/audit-scene'
import {
  AuditLog,
  encodeAddCheckpoint,
  encodeNoteKey,
  MemoryAuditStore,
  type NoteSigner,
  noteSigner,
  openCheckpoint,
  Witness,
} from '@myelin/guard/audit'
import { MemoryKey } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { httpWitness } from '../src/witness-client.ts'
import { serveWitness } from '../src/witness-server.ts'

const origin = 'example.org/agents'
const signer = noteSigner('note', origin, MemoryKey.generate('ed25519'))
const stranger = noteSigner('note', origin, MemoryKey.generate('ed25519'))
const witnessName = 'witness.example/w1'
const keys = [
  noteSigner('cosignature', witnessName, MemoryKey.generate('ed25519')),
  noteSigner('cosignature-ml-dsa-44', witnessName, MemoryKey.generate('ml-dsa-44')),
]

function start(t: TestContext, folder = folderOf(t)) {
  const store = fileStore(join(folder, 'witness'))
  const parts = { store, clock: systemClock, logger: silentLogger }
  const witness = new Witness({ signers: keys, logs: [signer.key], ...parts })
  return serveWitness({ witness, host: '127.0.0.1', port: 0, logger: silentLogger })
}

async function logOf(texts: readonly string[], by: NoteSigner = signer) {
  const store = new MemoryAuditStore()
  const log = new AuditLog({ store, signer: by, clock: systemClock, random: systemRandom })
  for (const detail of texts) {
    const fields = { event: 'opened', count: 0, detail, timestamp: '' } as const
    await log.append({ kind: 'AUDIT_LOG', fields })
  }
  const checkpoint = await log.checkpoint()
  await log.close()
  return { store, checkpoint }
}

test('a witness cosigns what has only grown, and answers everything else as specified', async (t) => {
  verifies('R074')
  const folder = folderOf(t)
  const asked = async (oldSize: number, proof: readonly Uint8Array[], checkpoint: string) => {
    // A new one each time: what it has seen is on the disk.
    await using server = await start(t, folder)
    const body = encodeAddCheckpoint({ oldSize, proof, checkpoint })
    const response = await fetch(`${server.url}/add-checkpoint`, { method: 'POST', body })
    return `${response.status} ${response.headers.get('content-type')} ${await response.text()}`
  }
  const three = await logOf(['a', 'b', 'c'])
  const five = await logOf(['a', 'b', 'c', 'd', 'e'])
  const forked = await logOf(['a', 'b', 'X', 'd', 'e'])
  const proof = await five.store.prove({ start: 0, end: 3, size: 5 })
  assert.match(await asked(0, [], three.checkpoint), /^200 .*\n?— witness\.example\/w1 /)
  assert.equal(await asked(0, [], five.checkpoint), '409 text/x.tlog.size 3\n')
  assert.match(await asked(9, [], five.checkpoint), /^400/)
  assert.match(await asked(3, [], five.checkpoint), /^422/)
  assert.match(await asked(3, proof, forked.checkpoint), /^422/)
  assert.match(await asked(3, proof, five.checkpoint), /^200/)
  assert.match(await asked(5, [], five.checkpoint), /^200/, 'the same once more')
  assert.equal(await asked(5, [], forked.checkpoint), '409 text/x.tlog.size 5\n')
  const others = await logOf(['a'], stranger)
  assert.match(await asked(0, [], others.checkpoint), /^403/)
  const unknown = three.checkpoint.replaceAll(origin, 'example.org/other')
  assert.match(await asked(0, [], unknown), /^404/)
  assert.match(await asked(0, [], 'nonsense'), /^400/)
  // Both signed checkpoints of the same size are kept: with them anyone can prove it.
  const kept = fileStore(join(folder, 'witness'))
  const [evidence] = (await kept.list('')).filter((key) => key.endsWith('split-view'))
  const text = Buffer.from((await kept.get(evidence ?? '')) ?? []).toString()
  assert.equal(text, `${five.checkpoint}\n${forked.checkpoint}`)
})

test('a log collects cosignatures by itself, and its proofs carry them', async (t) => {
  await using server = await start(t)
  const policy = { log: signer.key, witnesses: keys.map(({ key }) => key), quorum: 1 }
  for (const { key } of keys) {
    const witness = httpWitness(`${server.url}/#${encodeNoteKey(key)}`)
    const store = new MemoryAuditStore()
    const witnesses = [witness]
    const parts = { store, signer, clock: systemClock, random: systemRandom, witnesses }
    const log = new AuditLog({ ...parts, checkpointEntries: 1 })
    const fields = { event: 'opened', count: 0, detail: 'the same', timestamp: '' } as const
    await log.append({ kind: 'AUDIT_LOG', fields })
    await log.checkpoint()
    await log.close()
    const opened = openCheckpoint(utf8Encode(store.checkpoints().at(-1) ?? ''), policy)
    assert.ok(opened.ok)
    assert.deepEqual(
      opened.value.witnesses.map((signature) => signature.key.kind),
      [key.kind],
    )
  }
})

test('what is no witness is refused with the form that is expected', () => {
  for (const text of ['', 'https://witness.example', 'witness#key', 'https://w#w+00000000+BA==']) {
    assert.throws(() => httpWitness(text), { code: 'NODE_AUDIT' })
  }
})

test('a web page whose name leads to the witness has nothing cosigned', async (t) => {
  await using server = await start(t)
  const statusFor = async (host: string) => {
    const asked = request(`${server.url}/add-checkpoint`, { method: 'POST', headers: { host } })
    const [response] = (await once(asked.end(), 'response')) as [IncomingMessage]
    response.resume()
    return response.statusCode
  }
  assert.equal(await statusFor('evil.example'), 421)
  assert.equal(await statusFor('localhost'), 400)
})
