// One trace from TypeScript through Python back to TypeScript, with the real SDKs of both.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { pathsOf, type RecordedSpan, registerSdk } from '@myelin/fixtures/traces'
import type { AgentId } from '@myelin/identity'
import { createAgent, registerBytes } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { startPython } from './python-program.ts'

const hasSdk = spawnSync('python3', ['-c', 'import opentelemetry.sdk']).status === 0
const skip = !hasSdk && 'Python lacks opentelemetry-sdk'
const nothing = new Uint8Array()
const lookup = 'process ask > model > request lookup > process lookup'

for (const mode of ['async', 'sync']) {
  test(`${mode} Python and TypeScript share one trace`, { skip }, async () => {
    using sdk = registerSdk()
    await using opened = new AsyncDisposableStack()
    const host = opened.use(await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] }))
    for (const type of ['ask', 'parts', 'lookup']) registerBytes(host, type)
    const seen: (string | undefined)[] = []
    host.handle('lookup', () => void seen.push(sdk.active()))
    const python = startPython(
      ['trace_peer.py', mode, await host.invite({ roles: ['member'] })],
      opened,
    )
    const id: AgentId = await python.read()
    const ask = (word: string) => {
      python.tell(word)
      return python.read()
    }

    await sdk.unsampled(async () => {
      await host.request(id, 'ask', nothing)
      assert.match(`${seen}`, new RegExp(`^${sdk.active()?.slice(0, 36)}\\w{16}-00$`))
    })
    assert.deepEqual([await ask('spans'), sdk.spans()], [[], []])

    await sdk.span('request', () => host.request(id, 'ask', nothing))
    await sdk.span('message', () => host.send(id, 'ask', nothing))
    await sdk.span('mail', () => host.mail.send(id, 'ask', nothing, { receipt: 'read' }))
    await sdk.span('stream', () => Array.fromAsync(host.requestStream(id, 'parts', nothing)))
    await host.request(id, 'ask', nothing)
    await ask('call')
    let paths: string[] = []
    await eventually(async () => {
      const theirs: RecordedSpan[] = await ask('spans')
      paths = pathsOf([...theirs, ...sdk.spans()])
      return paths.length >= 30
    })
    const leaves = paths.filter((path) => !paths.some((other) => other.startsWith(`${path} >`)))
    assert.deepEqual(leaves, [
      `mail > send ask > ${lookup}`,
      `message > send ask > ${lookup}`,
      // The request outside a trace.
      'model > request lookup > process lookup',
      'python > send lookup > process lookup',
      'python > send lookup > process lookup',
      `request > request ask > ${lookup}`,
      'stream > request parts > process parts > model',
    ])

    await sdk.span('order', () => host.topics.publish('news', nothing))
    const published = sdk.spans().find(({ name }) => name === 'publish news')
    assert.equal(await ask('read'), `00-${published?.traceId}-${published?.id}-01`)

    host.jobs.work('leaf', (job) => job.step('pay', () => {}))
    await (await sdk.span('job', () => host.jobs.submit('flow'))).result()
    const run = 'job > send flow > process flow'
    await eventually(async () => {
      const all = pathsOf([...(await ask('spans')), ...sdk.spans()])
      return ['step read > model', 'process leaf > step pay'].every((end) =>
        all.includes(`${run} > ${end}`),
      )
    })
  })
}
