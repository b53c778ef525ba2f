// How many packets the mix of one agent passes in a second on all cores, beside the cryptography in them alone. Each
// packet has a key agreement of its own, goes to a thread and back, is checked for a repetition, and leaves by a timer.
// Only the sessions that would bring and take it are left out.

import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { err } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { XWingKeyPair } from '@myelin/crypto'
import { createMixPacket, curveMixFormat, hybridMixFormat, MixNode } from '@myelin/privacy'
import { MixThreads } from '../../../features/mix/src/feature/mix-threads.ts'
import type { Contest } from '../harness.ts'

const cores = availableParallelism()
const primitives = 'its cryptography alone'
const kinds = [
  { kind: 'x25519', name: 'X25519', format: curveMixFormat, atLeast: 28_750 },
  { kind: 'hybrid', name: 'X25519 and ML-KEM-768', format: hybridMixFormat, atLeast: 12_000 },
] as const
const shareMin = 0.8
/** Packets that are in the mix at once, for each core. */
const flyingEach = 256
/** Making a packet takes longer than mixing it, so a turn has each several times. */
const passes = 4
const run = { number: 1, isFirst: true }

type Kind = (typeof kinds)[number]

export function mixingContests(opened: AsyncDisposableStack, count: number): readonly Contest[] {
  return kinds.map((kind) => {
    const { name, atLeast } = kind
    const title = `packets mixed on all cores, ${name}`
    let ours: ReturnType<typeof openMix> | undefined
    let theirs: ReturnType<typeof openPrimitives> | undefined
    const goals = [{ atLeast }, { peer: primitives, atLeast: shareMin }]
    return {
      title,
      metrics: [
        { metric: title, unit: '/s', goals },
        { metric: `processor time of each, ${name}`, unit: 'µs', goals: [{ atMost: 1000 }] },
      ],
      contenders: [
        {
          name: 'myelin',
          sample: async () => {
            ours ??= openMix(opened, kind, count)
            return await timed(count, await ours)
          },
        },
        {
          name: primitives,
          sample: async () => {
            theirs ??= openPrimitives(opened, kind)
            return await timed(count, await theirs)
          },
        },
      ],
    }
  })
}

/** Packets a second, and the processor time of all threads for each. */
async function timed(count: number, work: (count: number) => Promise<unknown>): Promise<number[]> {
  const [startMs, before] = [performance.now(), process.cpuUsage()]
  await work(count)
  const { user, system } = process.cpuUsage(before)
  return [(count * 1000) / (performance.now() - startMs), (user + system) / count]
}

async function openMix(opened: AsyncDisposableStack, { format }: Kind, count: number) {
  const seed = random.fill(new Uint8Array(32))
  using pair = XWingKeyPair.fromSeed(seed)
  const { publicKey } = pair
  const hop = { agent: new Uint8Array(32), sealKey: publicKey, delayMs: 0, run: run.number }
  const packets = Array.from({ length: count / passes }, () => {
    const options = { random, nowMs: clock.wallMs(), format }
    return createMixPacket(random.fill(new Uint8Array(1000)), [hop, hop], options) as Uint8Array
  })
  let [node, ended] = [undefined as MixNode | undefined, Promise.withResolvers<void>()]
  const threads = new MixThreads({
    count: cores,
    publicKey,
    seed,
    opened: (opening, from) => {
      const processed = node?.processOpened(opening, from)
      if (processed?.ok === false) ended.reject(new Error(processed.fault))
    },
    failed: (error) => ended.reject(error),
  })
  opened.use(threads)
  // Each pass has a new filter, as the last one would refuse the packets.
  const pass = () => {
    let [fed, left] = [0, 0]
    const feed = () => {
      if (fed < packets.length && !threads.open(packets[fed] as Uint8Array, 'peer'))
        ended.reject(new Error('the threads have refused a packet'))
      fed += 1
    }
    const send = () => {
      left += 1
      if (left === packets.length) ended.resolve()
      else feed()
    }
    ended = Promise.withResolvers()
    node = new MixNode({ clock, run, send, open: () => err('mix_length'), receive: () => {} })
    node.start()
    for (let i = 0; i < flyingEach * cores; i += 1) feed()
    return ended.promise
  }
  return async () => {
    for (let i = 0; i < passes; i += 1) await pass()
  }
}

async function openPrimitives(opened: AsyncDisposableStack, { kind }: Kind) {
  const file = join(import.meta.dirname, 'primitives-thread.ts')
  const options = { workerData: kind, execArgv: ['--conditions=@myelin/source'] }
  const workers = Array.from({ length: cores }, () => new Worker(file, options))
  for (const worker of workers) opened.defer(async () => void (await worker.terminate()))
  const answers = () => Promise.all(workers.map((worker) => once(worker, 'message')))
  await answers()
  return (count: number) => {
    for (const worker of workers) worker.postMessage(count / cores)
    return answers()
  }
}
