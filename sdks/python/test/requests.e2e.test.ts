// Cancellation, deadlines and streamed answers between Python and TypeScript, in both directions.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { createAgent, type NodeAgent, registerBytes } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { type PythonProgram, skipWithoutPython as skip, startPython } from './python-program.ts'

const types = ['hold-task', 'hold-thread', 'words', 'endless', 'count', 'forever', 'hold']
const nothing = new Uint8Array()

for (const mode of ['async', 'sync']) {
  test(`${mode} Python and TypeScript stream and cancel for each other`, { skip }, async () => {
    await using opened = new AsyncDisposableStack()
    const host = opened.use(await createAgent({ name: 'host', listen: ['/ip4/127.0.0.1/tcp/0'] }))
    for (const type of types) registerBytes(host, type)
    const python = startPython(['request_peer.py', mode, await host.invite()], opened)
    const id: AgentId = await python.read()
    await cancelInPython(host, id, python)
    await readFromPython(host, id, python)
    await servePython(host, python, mode)
  })
}

async function cancelInPython(host: NodeAgent, id: AgentId, python: PythonProgram) {
  for (const type of ['hold-task', 'hold-thread']) {
    const stop = new AbortController()
    const asking = host.request(id, type, nothing, { signal: stop.signal })
    assert.deepEqual(await Promise.race([python.read(), asking]), ['began', true])
    stop.abort()
    await assert.rejects(asking)
    assert.deepEqual(await python.read(), ['stopped', 'SESSION_REQUEST_CANCELLED'])
  }
}

async function readFromPython(host: NodeAgent, id: AgentId, python: PythonProgram) {
  const heard: unknown[] = []
  const hear = async (text: string) => {
    for await (const part of host.requestStream(id, 'words', utf8Encode(text)))
      heard.push(utf8Decode(part.payload as Uint8Array))
  }
  await hear('one two')
  await assert.rejects(hear('three!'), { code: 'FABRIC_HANDLER_REFUSED' })
  assert.deepEqual(heard, ['one', 'two', 'three!'])
  await assert.rejects(host.request(id, 'words', nothing), { code: 'FABRIC_ANSWER_STREAMED' })

  let taken = 0
  for await (const _ of host.requestStream(id, 'endless', nothing)) if (++taken === 300) break
  const [, made] = await python.read()
  assert.ok(made >= 300 && made < 600, `${made} parts were made for 300 that were read`)
}

async function servePython(host: NodeAgent, python: PythonProgram, mode: string) {
  const events: string[] = []
  const reach = (...expected: string[]) =>
    eventually(() => events.join() === expected.join(), { what: expected.join() })
  const numbers = Array.from({ length: 5000 }, (_, number) => String(number))
  host.handle('count', async function* () {
    yield* numbers.map(utf8Encode)
  })
  host.handle('forever', async function* () {
    try {
      for (;;) yield nothing
    } finally {
      events.push('left')
    }
  })
  host.handle('hold', async ({ signal }) => {
    events.push('began')
    await once(signal, 'abort')
    events.push('stopped')
  })
  python.tell('count')
  assert.deepEqual(await python.read(), numbers)
  python.tell('leave')
  await reach('left')
  for (const end of ['cancel', 'kill']) {
    events.length = 0
    python.tell('hold')
    await reach('began')
    if (end === 'kill') python.child.kill('SIGKILL')
    else if (mode === 'sync') python.child.kill('SIGINT')
    else python.tell('cancel')
    await reach('began', 'stopped')
  }
}
