import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { type LogFields, silentLogger } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import type { ReadableSpan } from '@opentelemetry/sdk-trace'
import { gatherMs, SpanQueue, spansWaitingMax } from '../src/traces/span-queue.ts'

function scene() {
  const clock = new VirtualClock()
  const collector = { names: [] as string[], error: undefined as Error | undefined }
  const log: (LogFields & { event: string })[] = []
  const queue = new SpanQueue({
    clock,
    collector: 'host:4318',
    logger: { ...silentLogger, log: (_, event, fields) => void log.push({ event, ...fields }) },
    exporter: {
      shutdown: async () => {},
      export: (spans, done) => {
        if (collector.error) return done({ code: 1, error: collector.error })
        collector.names.push(...spans.map(({ name }) => name))
        done({ code: 0 })
      },
    },
  })
  const end = (name: string) =>
    queue.onEnd({ name, spanContext: () => ({ traceFlags: 1 }) } as ReadableSpan)
  const wait = async () => {
    await clock.advance(gatherMs)
    await turn()
  }
  return { queue, collector, log, end, wait }
}

const status = (code: number) => Object.assign(new Error('No'), { code })

test('spans wait while the collector refuses them, and the log says so once', async () => {
  const { collector, log, end, wait } = scene()
  collector.error = status(401)
  for (const name of ['a', 'b', 'c']) {
    end(name)
    await wait()
  }
  collector.error = undefined
  await wait()
  assert.deepEqual(collector.names, ['a', 'b', 'c'])
  const reason = 'HTTP 401 No; check OTEL_EXPORTER_OTLP_HEADERS'
  assert.deepEqual(log, [
    { event: 'traces-delayed', collector: 'host:4318', reason },
    { event: 'traces-resumed', collector: 'host:4318' },
  ])
})

test('a batch that the collector can never take holds up no other', async () => {
  const { collector, log, end, wait } = scene()
  collector.error = status(400)
  end('bad')
  await wait()
  collector.error = undefined
  end('good')
  await wait()
  assert.deepEqual(collector.names, ['good'])
  assert.deepEqual([log[0]?.event, log[0]?.spans], ['traces-lost', 1])
})

test('each span is counted that finds no room, or is left when the agent closes', async () => {
  const { queue, collector, log, end, wait } = scene()
  collector.error = status(401)
  for (let i = 0; i < spansWaitingMax + 7; i += 1) end('many')
  await wait()
  await queue.shutdown()
  const lost = log.filter(({ event }) => event === 'traces-lost').map(({ spans }) => spans)
  assert.deepEqual(lost, [7, spansWaitingMax])
})
