import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { assistantTools } from '@myelin/assistants/mcp'
import { systemClock, systemRandom } from '@myelin/base/system'
import { companyProxy } from '@myelin/fixtures/http/company-proxy'
import { MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

interface Span {
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
  readonly name: string
  readonly agent: string
  readonly attributes: string
  readonly status?: { readonly code?: number }
}

/** Takes spans by OTLP over HTTP, as Jaeger and other collectors do. */
async function collector(t: TestContext) {
  const spans: Span[] = []
  const server = createServer(async (request, response) => {
    let body = ''
    for await (const chunk of request) body += chunk
    for (const { resource, scopeSpans } of JSON.parse(body).resourceSpans) {
      const agent = resource.attributes[0].value.stringValue
      for (const { spans: some } of scopeSpans)
        for (const span of some)
          spans.push({ ...span, agent, attributes: JSON.stringify(span.attributes) })
    }
    response.writeHead(200, { 'content-type': 'application/json' }).end('{}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close())
  const { port } = server.address() as AddressInfo
  return { spans, url: `http://127.0.0.1:${port}/v1/traces` }
}

test("one trace leads from a person's answer to what the assistant elsewhere does", {
  tags: ['slow'],
}, async (t) => {
  verifies('R108')
  const { spans, url } = await collector(t)
  const key = MeshKey.generate(systemRandom).toText()
  const open = (name: string) =>
    createAgent({
      name,
      listen: [`/memory/traces-${name}`],
      mesh: { admission: 'accept', key },
      traces: { url },
    })
  {
    await using laptop = await open('laptop')
    await using server = await open('server')
    await server.join(await laptop.invite({ roles: ['member'] }), { roles: ['member'] })
    const human = await laptop.assistants.human()
    const reviewer = await server.assistants.join({ name: 'reviewer', client: 'test' })
    await eventually(async () =>
      (await human.overview()).assistants.some(({ address }) => address === 'reviewer@server'),
    )
    await human.write({ to: 'reviewer@server', text: 'The secret is marzipan.' })
    const { letters } = await reviewer.wait({ waitMs: 10_000 })
    const ids = letters.map(({ id }) => id)
    await reviewer.read(ids)
    await reviewer.shown(ids)
    const span = reviewer.begin('tools/call status', undefined)
    const status = assistantTools.find(({ name }) => name === 'status')
    await status?.run({} as never, {
      assistant: reviewer,
      clock: systemClock,
      nowMs: systemClock.wallMs(),
      signal: new AbortController().signal,
      callId: undefined,
      trace: span.trace,
      progress: undefined,
      handOver: () => {},
    })
    span.end()
  }
  const [root] = spans.filter(({ name }) => name === 'send reviewer@server')
  const ours = spans.filter(({ traceId }) => traceId === root?.traceId)
  const names = ours.map(({ agent, name }) => `${agent}: ${name}`).sort()
  assert.deepEqual(names, [
    'laptop: deliver reviewer@server',
    'laptop: send reviewer@server',
    `server: process reviewer@server`,
    `server: receive ${(await import('node:os')).userInfo().username}`,
    'server: tools/call status',
  ])
  const known = new Set(ours.map(({ spanId }) => spanId))
  for (const { parentSpanId } of ours.filter((span) => span !== root))
    assert.ok(known.has(parentSpanId ?? ''))
  for (const { name, attributes } of ours.filter(({ name }) => !name.startsWith('tools'))) {
    const value = JSON.stringify({ stringValue: name.split(' ')[0] })
    assert.ok(attributes.includes(`"messaging.operation.name","value":${value}`), name)
  }
  assert.doesNotMatch(JSON.stringify(spans), /marzipan/)
})

test('a job is one trace, from its submitter through each attempt to the jobs that it submits', {
  tags: ['slow'],
}, async (t) => {
  const { spans, url } = await collector(t)
  const open = (name: string) =>
    createAgent({ name, listen: [`/memory/traces-${name}`], traces: { url } })
  {
    await using boss = await open('boss')
    await using hand = await open('hand')
    await hand.join(await boss.invite({ roles: ['member'] }), { roles: ['member'] })
    hand.jobs.work('sum', async ({ input, attempt, trace }) => {
      if (attempt === 1) throw new Error(`cannot read ${input}`)
      await hand.jobs.submit('file', input, { trace })
    })
    await (await boss.jobs.submit('sum', 'a secret', { backoffMs: 0 })).result()
  }
  const nameOf = (id?: string) => spans.find(({ spanId }) => spanId === id)?.name
  const steps = spans.map(({ agent, name, parentSpanId, status }) =>
    [agent, name, nameOf(parentSpanId), status?.code === 2 ? 'failed' : 'ok'].join(', '),
  )
  assert.deepEqual(steps.sort(), [
    'boss, send sum, , ok',
    'hand, process sum, send sum, failed',
    'hand, process sum, send sum, ok',
    'hand, send file, process sum, ok',
  ])
  assert.equal(new Set(spans.map(({ traceId }) => traceId)).size, 1)
  assert.doesNotMatch(JSON.stringify(spans), /secret/)
})

test('a letter that could not be written is a failed step of a trace', async (t) => {
  const { spans, url } = await collector(t)
  {
    await using agent = await createAgent({ name: 'laptop', listen: [], traces: { url } })
    const author = await agent.assistants.join({ name: 'author', client: 'test' })
    await agent.assistants.join({ name: 'reviewer', client: 'test' })
    const text = 'x'.repeat(10_000_000)
    await assert.rejects(author.send({ to: 'reviewer', text }), { code: 'WIRE_PAYLOAD_INVALID' })
  }
  const steps = spans.map(({ name, status }) => [name, status?.code])
  assert.deepEqual(steps, [['send reviewer@laptop', 2]], 'code 2 is an error in OTLP')
})

test('spans reach their collector through the proxy of the settings', {
  tags: ['slow'],
}, async (t) => {
  const [{ spans, url }, proxy] = [await collector(t), await companyProxy(t)]
  {
    await using agent = await createAgent({
      proxy: { url: proxy.url },
      traces: { url: url.replace('127.0.0.1', 'collector.test') },
    })
    const reviewer = await agent.assistants.join({ name: 'reviewer', client: 'test' })
    await reviewer.send({ to: 'human', text: 'Done.' })
  }
  assert.match(proxy.asked.join(), /^CONNECT collector\.test/)
  assert.notEqual(spans.length, 0)
})
