// The settings for what an agent does to the process of its program: forced collections and polling.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { garbageCollector } from '@myelin/base/system'
import { pollingVeto } from '@myelin/transport'
import { type CreateAgentOptions, createAgent } from '../../src/index.ts'

/** The flags and forced collections of a process in which two agents exchange 32 MiB. */
async function collectorUse(limits: CreateAgentOptions['limits']): Promise<readonly string[]> {
  const program = `
    const { createAgent } = await import(${JSON.stringify(import.meta.resolve('../../src/index.ts'))})
    const limits = ${JSON.stringify(limits)}
    await using ann = await createAgent({ name: 'ann', listen: ['/ip4/127.0.0.1/tcp/0'], limits })
    await using ben = await createAgent({ name: 'ben' })
    ann.handle('data', () => new Uint8Array(0))
    await ben.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
    for (let i = 0; i < 32; i += 1) await ben.request(ann.id, 'data', new Uint8Array(2 ** 20))
    // The first check of the memory limit comes after a second, and timers fire in their order.
    if (limits.memoryBytesMax) await new Promise((resolve) => setTimeout(resolve, 1_500))`
  const watch = import.meta.resolve('@myelin/fixtures/command/collector-watch')
  const words = ['--conditions=@myelin/source', '--import', watch, '--input-type=module', '-e']
  const { stderr } = await promisify(execFile)(process.execPath, [...words, program])
  return [...new Set(stderr.match(/(?<=^collector: ).*/gm))].sort()
}

describe('limits.tuneGarbageCollection', { concurrency: true }, () => {
  const memoryBytesMax = 2 ** 31

  test('by default, transfers and a memory limit force collections', async () => {
    assert.deepEqual(await collectorUse({ memoryBytesMax }), [
      'flag --expose-gc',
      'flag --no-expose-gc',
      'forced major',
      'forced minor',
    ])
  })

  test('if one agent turns it off, the process gets no flag and no forced collection', async () => {
    assert.deepEqual(await collectorUse({ memoryBytesMax, tuneGarbageCollection: false }), [])
  })
})

for (const [setting, options, isOff] of [
  ['session.polling', { session: { polling: false } }, () => pollingVeto.isRaised],
  [
    'limits.tuneGarbageCollection',
    { limits: { tuneGarbageCollection: false } },
    () => garbageCollector() === undefined,
  ],
] as const) {
  const open = async (t: TestContext, given: CreateAgentOptions) => {
    const agent = await createAgent(given)
    t.after(() => agent.close())
    return agent
  }

  test(`${setting} is off until the last agent that has turned it off is closed`, async (t) => {
    await open(t, {})
    assert.equal(isOff(), false)
    const [first, second] = [await open(t, options), await open(t, options)]
    await first.close()
    await first.close()
    assert.equal(isOff(), true)
    await second.close()
    assert.equal(isOff(), false)
  })

  test(`an agent that fails to start does not leave ${setting} off`, async () => {
    const prepare = () => assert.fail('the program refuses')
    await assert.rejects(createAgent({ ...options, prepare }), /the program refuses/)
    assert.equal(isOff(), false)
  })

  test(`${setting} takes only true and false`, async () => {
    const wrong = JSON.parse(JSON.stringify(options).replace('false', '"never"'))
    await assert.rejects(createAgent(wrong), {
      code: 'NODE_CONFIGURATION',
      message: new RegExp(setting),
    })
  })
}
