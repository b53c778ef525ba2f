// A model of one transfer. Whichever side finishes, throws, aborts or loses its connection at whichever
// point, the reader sees a clean end only after all bytes, the writer sees success only if the reader
// has confirmed, and neither waits for ever.

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { SessionStream } from '@myelin/node'
import * as fc from 'fast-check'
import type { openPair } from './request-world.ts'

type Pair = Awaited<ReturnType<typeof openPair>>
type Plan = typeof plans extends fc.Arbitrary<infer Value> ? Value : never
/** Called before each chunk and before the end, with the bytes so far. */
type Step = (bytes: number) => Promise<void>

const content = Buffer.alloc(2_800_000, 'a pattern whose length divides no size of a chunk')

const faults = fc.option(
  fc.record({
    act: fc.constantFrom('throw', 'throw', 'reset', 'stop', 'dispose', 'lose'),
    share: fc.constantFrom(0, 0.1, 0.5, 0.9, 1),
  }),
  { freq: 2 },
)

const plans = fc.record({
  sizes: fc.array(fc.constantFrom(0, 1, 1_000, 70_000, 700_000), { maxLength: 4 }),
  writing: fc.constantFrom('write', 'pipeline', 'pipeTo'),
  reading: fc.constantFrom('loop', 'readable'),
  isDownload: fc.boolean(),
  pauses: fc.boolean(),
  ofWriter: faults,
  ofReader: faults,
})

async function write(stream: SessionStream, { sizes, writing }: Plan, step: Step): Promise<void> {
  async function* source(): AsyncGenerator<Uint8Array> {
    let at = 0
    for (const size of sizes) {
      await step(at)
      yield content.subarray(at, at + size)
      at += size
    }
    await step(at)
  }
  if (writing === 'pipeline') await pipeline(Readable.from(source()), stream.writable)
  else if (writing === 'pipeTo') await ReadableStream.from(source()).pipeTo(stream.writable)
  else {
    for await (const chunk of source()) if (!stream.write(chunk)) await stream.drained()
    stream.finish()
  }
  await stream.closed()
}

async function check({ caller, worker }: Pair, plan: Plan): Promise<void> {
  const total = plan.sizes.reduce((sum: number, size) => sum + size, 0)
  const seen = { isEnded: false, isConfirmed: false, isSuccess: false }
  const chunks: Uint8Array[] = []
  // A pipeline that has failed may still read ahead in its source, which must not hit the next plan.
  let isOver = false
  const stepOf = (stream: SessionStream, fault: Plan['ofWriter']): Step => {
    return async (bytes) => {
      if (plan.pauses) await nextTurn()
      if (isOver || fault === null || bytes < fault.share * total) return
      if (fault.act === 'reset' || fault.act === 'stop') stream[fault.act](100)
      if (fault.act === 'dispose') await stream[Symbol.asyncDispose]()
      if (fault.act === 'lose') await caller.disconnect(worker.id)
      throw new Error('the planned fault')
    }
  }
  const writer = async (stream: SessionStream) => {
    await write(stream, plan, stepOf(stream, plan.ofWriter))
    seen.isSuccess = true
  }
  const reader = async (stream: SessionStream) => {
    const step = stepOf(stream, plan.ofReader)
    let bytes = 0
    await step(bytes)
    for await (const chunk of plan.reading === 'loop' ? stream : stream.readable) {
      await step(bytes)
      chunks.push(chunk)
      bytes += chunk.length
    }
    seen.isEnded = true
    await step(bytes)
    seen.isConfirmed = true
    stream.finish()
  }
  const [opener, handler] = plan.isDownload ? [reader, writer] : [writer, reader]
  const handled = Promise.withResolvers<void>()
  using _handling = worker.handleStream('model', (stream) =>
    handler(stream).finally(handled.resolve),
  )
  const opening = async () => {
    const opened = await caller.stream(worker.id, 'model')
    try {
      await using stream = opened
      await opener(stream)
    } finally {
      // A stream that is aborted while it still waits for credit reaches no handler.
      if (opened.isOpening) handled.resolve()
    }
  }
  await Promise.allSettled([opening(), handled.promise])
  isOver = true

  const got = Buffer.concat(chunks)
  assert.ok(got.equals(content.subarray(0, got.length)), 'the reader got other bytes')
  if (seen.isEnded) assert.deepEqual([got.length, plan.ofWriter], [total, null], 'a false end')
  // The disposal of a download that was read to its end confirms it, whatever its block does then.
  const isWhole =
    plan.isDownload && seen.isEnded && !['reset', 'lose'].includes(plan.ofReader?.act ?? '')
  assert.equal(seen.isSuccess, seen.isConfirmed || isWhole, 'the sides disagree')
  assert.equal(seen.isSuccess, plan.ofWriter === null && (plan.ofReader === null || isWhole))
}

export function checkPlans(pair: Pair, numRuns: number): Promise<void> {
  return fc.assert(
    fc.property(plans, (plan) => check(pair, plan)),
    { numRuns },
  )
}
