// Mail by way of others: what sealing costs, and how much mail a relay takes in, on disk before it says so.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { openHpke, sealHpke, XWingKeyPair } from '@myelin/crypto'
import {
  AgentKeys,
  createPeerRecord,
  inspectSealedMail,
  MailKeys,
  openSealedMail,
  sealMail,
} from '@myelin/identity'
import { type Mail, MailRelay, MemoryMailStore, sealedPath } from '@myelin/mail'
import { MailDatabase } from '../../../packages/mail/src/store/mail-database.ts'
import type { Arena, Contest } from '../harness.ts'
import { type Measured, timed } from '../micro/timing.ts'

const random = systemRandom
const payload = random.fill(new Uint8Array(1024))
const hourMs = 3_600_000

const full = { batches: 100, turnMs: 100 } as const
const quick = { batches: 4, turnMs: 2 } as const

export async function openRelayContests({
  isQuick = false,
}: {
  readonly isQuick?: boolean
} = {}): Promise<Arena> {
  const amounts = isQuick ? quick : full
  const folder = mkdtempSync(join(tmpdir(), 'myelin-bench-relay-'))
  return {
    contests: [
      await relaying(amounts.batches, folder, 256),
      await relaying(amounts.batches, folder, 1),
      ...timed(amounts, await sealing()),
    ],
    [Symbol.asyncDispose]: async () => rmSync(folder, { recursive: true }),
  }
}

async function pair() {
  const [alice, bob] = [AgentKeys.generate(random), AgentKeys.generate(random)]
  const nowMs = systemClock.wallMs()
  const keys = await MailKeys.open(bob, { store: memoryStore(), random }, nowMs)
  const staticKey = bob.staticKey.publicKey
  const record = createPeerRecord(bob, { sequence: 1, nowMs, staticKey, keys: [keys.current] })
  return { alice, bob, keys, record }
}

/** Sealed, signed, checked by the relay, synced, and answered with signed receipts: a few batches in flight at once. */
async function relaying(batches: number, folder: string, size: number): Promise<Contest> {
  const { alice, bob, record } = await pair()
  const title = `mails of 1 KiB left with a relay, ${size} in a parcel`
  let turn = 0
  const sample = async () => {
    turn += 1
    const path = join(folder, `${size}-${turn}.db`)
    const relay = new MailRelay({
      signer: AgentKeys.generate(random),
      clock: systemClock,
      logger: silentLogger,
      store: MailDatabase.open(path, { random, failed: (error) => console.error(error) }),
      limits: { senderBytesMax: 2 ** 32, recipientBytesMax: 2 ** 32, bytesMax: 2 ** 33 },
      serves: () => true,
      isConnected: () => false,
      handOver: async () => {},
    })
    const keeper = {
      name: 'relay',
      keep: (_to: string, parcel: Parameters<MailRelay['keep']>[1]) =>
        relay.keep(alice.agent, parcel),
    }
    const way = sealedPath({
      name: 'relay',
      signer: alice,
      clock: systemClock,
      random,
      keepers: { of: () => ({ open: [keeper], reason: '' }) },
      recordOf: () => record,
    })
    const { epoch } = new MemoryMailStore(random)
    const { signal } = new AbortController()
    const startMs = performance.now()
    let next = 0
    const carry = async () => {
      while (next < batches) {
        const first = next * size + 1
        next += 1
        const mails = Array.from({ length: size }, (_, i) => mailOf(first + i))
        const floors = [1, 1, 1, 1]
        await way.carry({ from: alice.agent, to: bob.agent, epoch, floors, mails }, signal)
      }
    }
    await Promise.all([carry(), carry(), carry(), carry()])
    const tookMs = performance.now() - startMs
    await relay.close()
    return [((batches * size) / tookMs) * 1000]
  }
  const metrics = [{ metric: title, unit: 'mails/s', goals: [] }]
  return { title, metrics, contenders: [{ name: 'myelin', sample }] }
}

function mailOf(sequence: number): Mail {
  const id = random.fill(new Uint8Array(16))
  const createdMs = systemClock.wallMs()
  const times = { createdMs, expiresMs: createdMs + hourMs }
  const kind = { type: 'data', priority: 'normal', receipt: 'stored', isKeyed: false } as const
  return { id, sequence, ...times, ...kind, payload }
}

async function sealing(): Promise<readonly Measured[]> {
  const { alice, bob, keys, record } = await pair()
  const nowMs = systemClock.wallMs()
  const mail = { id: new Uint8Array(16), type: 'data', payload, createdMs: nowMs }
  const options = { signer: alice, record, random }
  const sealed = await sealMail({ ...mail, expiresMs: nowMs + hourMs }, options)
  if (sealed === undefined) throw new Error('the mail cannot be sealed')
  const own = XWingKeyPair.fromSeed(new Uint8Array(32))
  const context = { info: payload.subarray(0, 32), ad: payload.subarray(0, 32) }
  const hidden = sealHpke(own.publicKey, payload, { ...context, random }) as Uint8Array
  return [
    {
      title: 'HPKE with X-Wing: sealing 1 KiB',
      ours: () => sealHpke(own.publicKey, payload, { ...context, random }),
    },
    { title: 'HPKE with X-Wing: opening 1 KiB', ours: () => openHpke(own, hidden, context) },
    {
      title: 'sealed mail of 1 KiB, checked by its relay',
      ours: () => inspectSealedMail(sealed, nowMs),
    },
    {
      title: 'sealed mail of 1 KiB, opened by its recipient',
      ours: () => openSealedMail(sealed, { self: bob.publicKey, keys, nowMs }),
    },
  ]
}
