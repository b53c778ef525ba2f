// Large frames at the standard input of a process of its own.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { patientMs } from '@myelin/testkit'
import { encodeFrame, op } from '../../../../packages/door/src/protocol/door-frame.ts'

const skip = process.platform !== 'linux' && 'the counts depend on the socket buffers of Linux'

/** Runs a module, and returns what it has passed to `report`. */
function run(program: string, input: Buffer): unknown {
  const report = "const report = (value) => console.log('\\n' + JSON.stringify(value))"
  const words = ['--conditions=@myelin/source', '--input-type=module', '--eval', report + program]
  const options = { cwd: import.meta.dirname, input, timeout: patientMs(30_000) }
  const lines = execFileSync(process.execPath, words, options).toString().trim().split('\n')
  return JSON.parse(lines.at(-1) as string)
}

test('large payloads bypass the chunks of Node.js, and arrive in order', { skip }, () => {
  const payloads = [mib, 5, 70_000, 2 * mib, 0, 140_000, mib].map((bytes) => randomBytes(bytes))
  const input = Buffer.concat([
    encodeFrame({ op: op.hello, options: '{"version":1}' }),
    ...payloads.map((payload) =>
      encodeFrame({ op: op.message, peer: 'bob', type: 'data', payload }),
    ),
  ])
  const program = `
    import { hash } from 'node:crypto'
    import { createAgent, openDoor } from '@myelin/node'
    import { stdioStream } from '@myelin/transport'
    const host = await createAgent({ listen: ['/memory/host'] })
    const bob = await createAgent({ name: 'bob' })
    await bob.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
    const got = []
    bob.handle('data', ({ payload }) => {
      if (got.push(payload) < ${payloads.length}) return
      report([got.map((one) => hash('sha256', one)), process.stdin.bytesRead])
      process.exit()
    })
    // The output stays open for the report.
    openDoor(host).serve(Object.assign(stdioStream(), { end() {}, destroy() {} }))`
  const [hashes, chunkedBytes] = run(program, input) as [string[], number]
  assert.deepEqual(
    hashes,
    payloads.map((one) => hash('sha256', one)),
  )
  assert.ok(chunkedBytes < input.length)
})

test('a direct read does not overtake what Node.js has read ahead', { skip }, () => {
  const program = `
    import { once } from 'node:events'
    import { directReadOf } from '../../../../packages/door/src/serving/standard-input.ts'
    await once(process.stdin, 'readable')
    report(directReadOf({ transport: 'stdio' })(Buffer.alloc(1), 0))
    process.stdin.on('data', () => {})`
  assert.equal(run(program, Buffer.alloc(mib)), 0)
})
