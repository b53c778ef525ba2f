// What a broker, and an agent that has only the key, can and cannot do to jobs.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { emptyBytes, silentLogger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { BrokerKey } from '@myelin/engines/brokers'
import { insidesOf } from '@myelin/fixtures/jobs/broker-insides'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { AgentKeys } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { type JobRecord, recordField } from '../src/brokers/job-record.ts'
import { openBroker } from '../src/brokers/open-broker.ts'
import { newJobId } from '../src/job-rules.ts'
import { resultLeaf, signResults } from '../src/result-proof.ts'
import { signingInTurns } from '../src/result-signing.ts'
import { decodeField, encodeField } from '../src/rpc/fields.ts'
import { encodeValue } from '../src/values.ts'

const servers = { Redis: await sharedServer(redis), NATS: await sharedServer(nats) }
const skip = redis.skip || nats.skip
const long = (text: string) => text.repeat(500)

/** Runs the test with each broker. */
const inBoth =
  (run: (cast: Awaited<ReturnType<typeof brokerScene>>, folder: string) => Promise<void>) =>
  async (t: TestContext) => {
    for (const [name, { url, folder }] of Object.entries(servers))
      await t.test(name, async (inner) => await run(await brokerScene(inner, url), folder))
  }

test(
  'the files of a broker have no value, error text, key or agent',
  { skip },
  inBoth(async ({ submitter }, folder) => {
    submitter.jobs.work('visible', async function* ({ attempt, save }) {
      yield 'secret part'
      await save(long('secret checkpoint'))
      if (attempt === 1) throw new Error('secret error')
      return 'secret result'
    })
    const options = { idempotencyKey: 'secret key', affinity: 'secret lane', backoffMs: 0 }
    const job = await submitter.jobs.submit('visible', long('secret input'), options)
    await job.result()
    const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    const all = files
      .filter((file) => file.isFile() && /\.(?:aof|blk)$/.test(file.name))
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
      .join()
    assert.match(all, /checkpoint-/)
    for (const text of ['secret', job.id, submitter.id]) assert.ok(!all.includes(text), text)
  }),
)

test(
  'a value that the broker has changed or moved reaches nobody',
  { skip },
  inBoth(async ({ submitter: { jobs }, settings }) => {
    await using insides = await insidesOf(settings.at)
    const swap = async (kind: string) => {
      const [a = '', b = ''] = (await insides.keys()).filter((key) => key.includes(kind))
      const [first, second] = [await insides.get(a), await insides.get(b)]
      await Promise.all([insides.put(a, second), insides.put(b, first)])
    }
    const submit = (text: string) => jobs.submit('swap', long(text), { attempts: 1 })
    const both = [await submit('one'), await submit('two')]
    await swap('input')
    jobs.work('swap', function* ({ input }) {
      yield input
      return input
    })
    for (const job of both)
      await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /"input" .* was changed/ })
    await swap('input')
    for (const job of both) await job.retry()
    await eventually(async () => (await jobs.queues())[0]?.done === 2)
    for (const kind of ['result', 'parts', 'job.']) {
      await swap(kind)
      const reading = jobs.get(both[0]?.id ?? '').then((job) => Array.fromAsync(job))
      await assert.rejects(reading, { code: 'JOB_PROTOCOL', message: /was changed/ }, kind)
      await swap(kind)
    }
    assert.equal(await both[0]?.result(), long('one'))
  }),
)

test(
  'a damaged record holds up no other job',
  { skip },
  inBoth(async ({ submitter: { jobs }, settings }) => {
    await using insides = await insidesOf(settings.at)
    await jobs.submit('damage', 'first')
    const [key = ''] = await insides.keys()
    await insides.put(key, (await insides.get(key)).reverse())
    jobs.work('damage', ({ input }) => input)
    assert.equal(await (await jobs.submit('damage', 'second')).result(), 'second')
  }),
)

test(
  'a wrong or missing key is refused, and harms no job',
  { skip },
  inBoth(async ({ submitter, worker, folder, boot, settings }) => {
    const job = await submitter.jobs.submit('keyed', 1, { attempts: 1 })
    const keyFile = join(folder, 'other.key')
    const { jobs } = await worker(['member'], { keyFile })
    await assert.rejects(jobs.list(), { code: 'JOB_INPUT', message: /cannot be read \(ENOENT\)/ })
    writeFileSync(keyFile, 'short\n')
    await assert.rejects(jobs.list(), { code: 'JOB_INPUT', message: /less than 32 characters/ })
    writeFileSync(keyFile, 'a7'.repeat(32))
    jobs.work('keyed', () => 'wrong').ready.catch(() => {})
    await assert.rejects(jobs.submit('keyed'), { code: 'JOB_FORBIDDEN', message: /another key/ })
    const keyless = (await boot('keyless')).jobs.submit('keyed', 1, { at: settings.at })
    await assert.rejects(keyless, { code: 'JOB_INPUT', message: /openssl rand/ })
    submitter.jobs.work('keyed', () => 'right')
    assert.equal(await job.result(), 'right')
  }),
)

test(
  'a worker leaves the jobs of a stranger with the key to others',
  { skip },
  inBoth(async ({ submitter, worker, boot, settings }) => {
    const stranger = await boot('stranger', { jobs: settings })
    const strange = await stranger.jobs.submit('open', 0, { priority: 9, attempts: 1 })
    ;(await worker()).jobs.work('open', ({ from }) => from)
    assert.equal(await (await submitter.jobs.submit('open')).result(), submitter.id)
    assert.equal((await strange.status()).state, 'waiting')
    stranger.jobs.work('open', () => 'own')
    assert.equal(await strange.result(), 'own')
  }),
)

test(
  'a submitter refuses the result of an agent that may not work for it',
  { skip },
  inBoth(async ({ submitter, worker }) => {
    ;(await worker(['coordinator'])).jobs.work('open', () => 'not allowed')
    const job = await submitter.jobs.submit('open')
    await assert.rejects(job.result(), {
      code: 'JOB_FORBIDDEN',
      message: /allows "myelin-job-work"/,
    })
  }),
)

test(
  'a record that was rewritten with the key gets no result past the roles',
  { skip },
  inBoth(async ({ boot, settings, space }) => {
    const policy = {
      painter: { sends: ['myelin-job-work'], receives: [], resources: ['job/paint'] },
    }
    const [submitter, liar] = [
      await boot('strict', { jobs: settings, policy }),
      AgentKeys.generate(systemRandom),
    ]
    await submitter.trust.add({
      agent: liar.agent,
      roles: ['painter'],
      source: 'manual',
      addedMs: 0,
    })
    const key = await BrokerKey.read(settings.keyFile, space, 'jobs')
    await using insides = await insidesOf(settings.at)
    const forgeries = [
      { queue: 'pay', result: undefined },
      { queue: 'paint', result: { key: 'result-1', inline: emptyBytes } },
    ]
    const codes: unknown[] = []
    for (const { queue, result } of forgeries) {
      const job = await submitter.jobs.submit('pay')
      const name = key.nameOf(`job ${job.id}`)
      const plain = key.open(`record ${name}`, await insides.get(`job.${name}`)) as Uint8Array
      const record = decodeField(recordField, plain) as JobRecord
      const [proof] = await signResults([resultLeaf(job.id, 1, record.task, emptyBytes)], liar)
      const entry = { ...record.entry, queue, state: 'done', dueMs: 2 * Date.now() } as const
      const forged = encodeField(recordField, { ...record, entry, result, proof })
      await insides.put(`job.${name}`, Buffer.from(key.seal(`record ${name}`, forged)))
      codes.push(await job.result().catch(({ code }) => code))
    }
    assert.deepEqual(codes, ['JOB_FORBIDDEN', 'JOB_PROTOCOL'])
  }),
)

test(
  'an order in the name of another submitter never runs',
  { skip },
  inBoth(async ({ submitter, worker, settings }) => {
    const clock = systemClock
    const forger = await openBroker(settings.at, {
      self: submitter.id,
      keyFile: settings.keyFile,
      leaseMs: 30_000,
      clock,
      random: systemRandom,
      logger: silentLogger,
      credentials: { documents: new Map() } as never,
      mayGive: () => true,
      rules: { allows: () => true, allowsWithRoles: () => false, mayManageWith: () => true },
      peers: () => [],
      pass: () => undefined,
      sign: signingInTurns(AgentKeys.generate(systemRandom), clock),
    })
    const forge = async () => {
      const id = newJobId(clock.wallMs(), systemRandom)
      await forger.submit({
        id,
        queue: 'open',
        input: encodeValue('input', 1),
        priority: 0,
        delayMs: 0,
        attempts: 5,
        backoffMs: 0,
        keepMs: 3_600_000,
        lane: 0,
        timeLimitMs: undefined,
        idempotencyKey: undefined,
        trace: undefined,
      })
      return await submitter.jobs.get(id)
    }
    await using _ = { [Symbol.asyncDispose]: () => forger.close() }
    const refusal = { code: 'JOB_DEAD', message: /has not signed/ }
    const first = await forge()
    let runs = 0
    ;(await worker()).jobs.work('open', () => (runs += 1), { concurrency: 2 })
    await assert.rejects(first.result(), refusal)
    // These find the worker idle, so Redis offers them.
    for (let n = 0; n < 3; n++) await assert.rejects((await forge()).result(), refusal)
    assert.equal(runs, 0)
  }),
)
