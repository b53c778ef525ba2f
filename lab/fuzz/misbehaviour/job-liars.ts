// A submitter, a worker and a keeper of jobs that lie. Each holds a conversation on one stream, with its
// calls in any order, changed fields, and now and then frames of a wrong length or kind.

import { emptyBytes } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { publicKeyOf } from '@myelin/identity'
import {
  type Assignment,
  jobStates,
  outcomes,
  type Report,
} from '../../../features/jobs/src/backend.ts'
import { jobError } from '../../../features/jobs/src/errors.ts'
import { keyedJobId, newJobId } from '../../../features/jobs/src/job-rules.ts'
import { queueOperations } from '../../../features/jobs/src/keeper/queue-operations.ts'
import { resultLeaf, signResults, taskDigest } from '../../../features/jobs/src/result-proof.ts'
import {
  beat,
  type Call,
  keeperNotices,
  shortSubmitCalls,
  submitterCalls,
  workerCalls,
} from '../../../features/jobs/src/rpc/calls.ts'
import { encodeField, type Field } from '../../../features/jobs/src/rpc/fields.ts'
import { type ByteStream, RpcStream } from '../../../features/jobs/src/rpc/rpc-stream.ts'
import { encodeValue } from '../../../features/jobs/src/values.ts'
import { journalOf } from './job-journal.ts'
import type { Liar, Scene } from './scene.ts'
import { answerMs } from './subject.ts'

/** What a liar knows of. */
export interface Known {
  readonly queues: readonly string[]
  readonly ids: readonly string[]
  /** A job that the liar may delete, but that the check still reads. */
  readonly spared?: string
}

const value = encodeValue('input', { text: 'a', list: [1, 2n, emptyBytes] })
/** A stream cannot express a longer text, so the liar itself would throw. */
const textLengthMax = 20_000
const trace = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`

export async function lieAsSubmitter(scene: Scene, { agent }: Liar, known: Known): Promise<void> {
  const { random, twister } = scene
  const talk = new Talk(scene, await agent.stream(scene.agent.id, 'myelin-job-submit'))
  const queue = random.pick(known.queues)
  const key = random.chance(0.3) ? twister.text().slice(0, textLengthMax) : undefined
  const own = key === undefined ? newJobId(Date.now(), random) : keyedJobId(agent.id, queue, key)
  const id = () => (random.chance(0.5) ? own : random.pick(known.ids))
  const deletion = () =>
    [{ id: id(), state: random.pick(jobStates) }].filter((job) => job.id !== known.spared)
  const submit = () =>
    talk.say(random.pick([submitterCalls.submit, ...Object.values(shortSubmitCalls)]), {
      orderingKey: random.pick([undefined, 'a']),
      schedule: random.chance(0.2) ? { cron: '30 2 * * 1', timeZone: 'Asia/Tokyo' } : undefined,
      id: random.chance(0.9) ? own : id(),
      queue,
      input: value,
      priority: 0,
      delayMs: 0,
      attempts: 3,
      backoffMs: 10,
      timeLimitMs: 1000,
      keepMs: 1000,
      lane: random.pick([0, 7]),
      idempotencyKey: key,
      trace,
    })
  const state = random.pick([undefined, ...jobStates])
  await submit()
  await talk.inAnyOrder([
    submit,
    () => void talk.say(submitterCalls.read, { id: id(), from: { fence: 1, index: 1 } }),
    () => talk.say(random.pick([submitterCalls.cancel, submitterCalls.retry]), id()),
    () =>
      talk.say(queueOperations.setRateLimit.call, {
        queue: 'unused',
        limit: { starts: 9, periodMs: 100 },
      }),
    () => talk.say(submitterCalls.task, id()),
    () => talk.say(submitterCalls.input, { id: id(), isWhole: random.chance(0.5) }),
    () => talk.say(submitterCalls.send, { id: id(), name: 'a', data: value }),
    () => talk.say(submitterCalls.status, id()),
    () => talk.say(queueOperations.list.call, { queue, state, before: id(), limit: 10 }),
    () => talk.say(queueOperations.queues.call, undefined),
    () => talk.say(submitterCalls.delete, deletion()),
    () =>
      talk.say(queueOperations.setPaused.call, { queue: 'unused', isPaused: random.chance(0.5) }),
    () => talk.say(workerCalls.limit, 1),
  ])
}

export async function lieAsWorker(scene: Scene, { agent }: Liar, known: Known): Promise<void> {
  const { random } = scene
  const talk = new Talk(scene, await agent.stream(scene.agent.id, 'myelin-job-work'))
  const publicKey = publicKeyOf(agent.id)
  const sign = (message: Uint8Array) => scene.signatures.signAs(publicKey, message) ?? emptyBytes
  const queue = random.pick(known.queues)
  const guessed = { id: random.pick(known.ids), fence: Date.now() }
  const work = async (job: Pick<Assignment, 'id' | 'fence' | 'input' | 'checkpoint'>) => {
    const { id, fence } = job
    let [serial, index] = [0, job.checkpoint?.index ?? 0]
    const report = async (outcome: Report['outcome']) => {
      const result = talk.sometimes(value)
      const leaf = resultLeaf(id, fence, taskDigest(queue, job.input), result)
      const [proof] = await signResults([leaf], { publicKey, sign })
      const parts = outcome === 'returned' ? [] : [value, value]
      const checkpoint = random.chance(0.5) ? { value, index: index + 1 } : undefined
      const rest = { parts, checkpoint, outcome, error: 'a', stack: 'b', result, proof }
      const entries = random.chance(0.3) ? [random.pick(journalOf(queue, value))] : undefined
      const sleep = { delayMs: 1, messages: ['a'], children: 1, isRetry: random.chance(0.5) }
      const report = { serial: ++serial, index, entries, sleep, ...rest }
      index += parts.length
      await talk.say(workerCalls.report, { id, fence, report })
    }
    await talk.inAnyOrder([
      () => report('running'),
      () => report('running'),
      () => report(random.pick(outcomes)),
      () => talk.say(workerCalls.entries, { id, fence, index: 0 }),
      () => talk.say(workerCalls.stored, { id, fence, index: 0 }),
    ])
  }
  talk.rpc.serve(keeperNotices.give, (job) => void work(job))
  const greet = () =>
    talk.say(workerCalls.serve, {
      queue,
      concurrency: 2,
      number: 0,
      insists: true,
      version: 1,
      holds: [guessed],
    })
  if (random.chance(0.9)) await greet()
  await talk.say(workerCalls.limit, 2)
  await talk.inAnyOrder([
    greet,
    () => talk.say(workerCalls.limit, 4),
    () => talk.say(workerCalls.drain, undefined),
    () => talk.say(beat, undefined),
    () => work({ ...guessed, input: value, checkpoint: undefined }),
    () => talk.say(queueOperations.queues.call, undefined),
  ])
}

/** Answers a worker of the agent. */
export async function lieAsKeeper(scene: Scene, stream: ByteStream): Promise<void> {
  const { random, twister } = scene
  const talk = new Talk(scene, stream)
  const hold = { id: newJobId(Date.now(), random), fence: 1 }
  const fault = () =>
    jobError(
      random.pick(['JOB_LOST', 'JOB_STORE', 'JOB_FULL']),
      twister.text().slice(0, textLengthMax),
    )
  const give = () =>
    talk.say(keeperNotices.give, {
      ...hold,
      fence: hold.fence++,
      submitter: random.pick(twister.ids),
      input: value,
      attempt: 1,
      timeLimitMs: 1000,
      trace,
      checkpoint: { value, index: 1 },
      parts: 3,
      journal: { length: random.pick([0, 0, 5, 7]), retriedAt: 4, nowMs: Date.now() },
      isOnlyAttempt: random.chance(0.3),
      isolation: random.pick([
        undefined,
        { halvings: 1, isAlone: random.chance(0.5), durationMs: 1000 },
      ]),
    })
  talk.rpc.serve(workerCalls.serve, () => ({
    leaseMs: random.chance(0.8) ? 100 : talk.sometimes(100),
    isDurable: random.chance(0.5),
  }))
  talk.rpc.serve(workerCalls.stored, () => Array(random.pick([0, 1, 5])).fill(value))
  talk.rpc.serve(workerCalls.entries, ({ index }) =>
    journalOf('a', value)
      .slice(index)
      .map((entry) => ({ ...entry, data: talk.sometimes(entry.data) })),
  )
  talk.rpc.serve(workerCalls.report, () => {
    if (random.chance(0.2)) throw fault()
  })
  talk.rpc.serve(workerCalls.limit, () =>
    talk.inAnyOrder([
      give,
      give,
      () => talk.say(keeperNotices.revoke, { ...hold, fence: hold.fence - 1, fault: fault() }),
      () => talk.say(keeperNotices.more, true),
      () => talk.say(beat, undefined),
    ]),
  )
  await talk.rpc.ended
}

class Talk {
  readonly rpc: RpcStream
  readonly #scene: Scene
  #callsLeft = 24

  constructor(scene: Scene, stream: ByteStream) {
    const { random, twister } = scene
    this.#scene = scene
    const crooked: ByteStream = {
      queuedBytes: 0,
      write: (bytes) => stream.write(random.chance(0.06) ? twister.bytes(bytes) : bytes),
      drained: () => stream.drained(),
      finish: () => stream.finish(),
      reset: () => stream.reset(),
      stop: () => stream.stop(),
      [Symbol.asyncIterator]: () => stream[Symbol.asyncIterator](),
    }
    this.rpc = new RpcStream(crooked, clock, 'the agent').start()
    const over = jobError('JOB_CLOSED', 'the liar has said enough')
    const lifeMs = random.between(10, answerMs / 4)
    setTimeout(() => this.rpc.close(over, { isAbrupt: random.chance(0.5) }), lifeMs).unref()
  }

  sometimes<Value>(value: Value): Value {
    const changed = this.#scene.random.chance(0.3) ? this.#scene.twister.value(value) : value
    return typeof changed === typeof value && changed?.constructor === value?.constructor
      ? changed
      : value
  }

  /** Resolves with the answer or the refusal. */
  async say<Params, Result>(call: Call<Params, Result>, honest: Params): Promise<void> {
    if (this.#callsLeft-- <= 0) return
    const params = this.#lie(call.params, honest)
    if (call.result === undefined) this.rpc.tell(call as Call<Params>, params)
    else await this.rpc.call(call, params).catch(() => {})
  }

  /** Takes a few steps, and does not always wait for the answer to one. */
  async inAnyOrder(steps: readonly (() => Promise<unknown> | undefined)[]): Promise<void> {
    const { random } = this.#scene
    for (let left = random.between(1, 4); left > 0 && !this.rpc.isEnded; left -= 1) {
      const step = random.pick(steps)()
      if (random.chance(0.7)) await step
    }
  }

  #lie<Params>(field: Field<Params>, honest: Params): Params {
    const lie = this.sometimes(honest)
    if (hasFalseLength(lie)) return honest
    try {
      encodeField(field, lie)
      return lie
    } catch {
      // The format cannot express the value.
      return honest
    }
  }
}

/** As bytes or text, `{ length: 1e9 }` would stall the liar, in the thread that is watched. */
function hasFalseLength(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false
  return (!Array.isArray(value) && 'length' in value) || Object.values(value).some(hasFalseLength)
}
