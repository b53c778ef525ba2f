// `myelin door` as programs use it: over the standard input and output, and at a socket.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DoorClient, dialDoor } from '@myelin/fixtures/agents/door-client'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { lockBeside } from '../../../packages/storage/src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
const here = { cwd: folder }
after(() => rmSync(folder, { recursive: true }))

const listen = (program: DoorClient, id: number, type: string) => {
  program.send({ op: 8, id, type })
  return program.outcome()
}

test('flags limit the program that has started its agent', async () => {
  const words = [...commandWords, 'door', '--only-type', 'task-*']
  const agent = spawn(commandProgram, words, { ...here, stdio: ['pipe', 'pipe', 'inherit'] })
  const program = new DoorClient(agent.stdout, agent.stdin)
  assert.equal(await program.outcome(), 'ok')
  assert.equal(await listen(program, 2, 'task-one'), 'ok')
  assert.equal(await listen(program, 3, 'question'), 'NODE_DOOR_FORBIDDEN')
  const exited = once(agent, 'exit')
  agent.stdin.end()
  assert.deepEqual(await exited, [0, null])
})

for (const signal of process.platform === 'win32' ? [] : (['SIGTERM', 'SIGINT'] as const))
  test(`after ${signal}, a private agent serves its program until that ends`, async (t) => {
    const agent = spawn(commandProgram, [...commandWords, 'door'], here)
    t.after(() => void agent.kill('SIGKILL'))
    const [program, exited] = [new DoorClient(agent.stdout, agent.stdin), once(agent, 'exit')]
    assert.equal(await program.outcome(), 'ok')
    agent.kill(signal)
    for (let id = 2; id < 50; id += 1) assert.equal(await listen(program, id, `task-${id}`), 'ok')
    agent.stdin.end()
    assert.deepEqual(await exited, [0, null])
  })

test('programs that open one home at once share its agent, which stays for the last', async () => {
  using opened = new DisposableStack()
  const words = [...commandWords, 'door', '--home', 'common', '--stay']
  const doors = [1, 2].map(() => {
    const agent = spawn(commandProgram, words, here)
    opened.defer(() => void agent.kill('SIGKILL'))
    return {
      agent,
      program: new DoorClient(agent.stdout, agent.stdin),
      exited: once(agent, 'exit'),
    }
  })
  const [one, other] = await Promise.all(doors.map(({ program }) => program.next()))
  assert.equal(one?.peer, other?.peer)
  const last = dialDoor(join(folder, 'common/door.sock'))
  await last.next()
  const said = doors.map(({ agent }) => once(agent.stderr, 'data'))
  for (const { agent } of doors) agent.stdin.end()
  assert.match(String(await Promise.race(said)), /"event":"door-stays"/)
  assert.equal(await listen(last, 2, 'question'), 'ok')
  last.end()
  for (const { exited } of doors) assert.deepEqual(await exited, [0, null])
})

test('down waits for an agent that has closed its door and still has its home', async () => {
  const own = { cwd: mkdtempSync(join(folder, 'ending-')) }
  await runMyelin(['init', '--name', 'ending'], own)
  const down = async () => JSON.parse((await runMyelin(['down', '--json'], own)).stdout).wasRunning
  const lock = lockBeside(join(own.cwd, '.myelin/door'), (cause) => cause as Error)
  const stopping = down()
  // Meanwhile it has had the time to look.
  for (const _ of [1, 2, 3]) await runMyelin(['status'], own)
  lock[Symbol.dispose]()
  assert.deepEqual([await stopping, await down()], [true, false])
})

test('an agent in a numbered home ends with its program', async () => {
  using opened = new DisposableStack()
  const alone = ['--listen', '/ip4/127.0.0.1/tcp/0', '--set', 'udp.multicastInterface=127.0.0.1']
  const agent = spawn(commandProgram, [...commandWords, 'door', '--mesh', ...alone], {
    ...here,
    env: { ...process.env, XDG_DATA_HOME: join(folder, 'data') },
  })
  opened.defer(() => void agent.kill('SIGKILL'))
  assert.equal(await new DoorClient(agent.stdout, agent.stdin).outcome(), 'ok')
  agent.stdin.end()
  assert.deepEqual(await once(agent, 'exit'), [0, null])
})

test('programs at a socket share the running agent, within its limits', async () => {
  await using opened = new AsyncDisposableStack()
  await runMyelin(['init', '--name', 'alice', '--listen', '/ip4/127.0.0.1/tcp/0'], here)
  const agent = opened.use(startMyelin(['up'], here))
  await agent.line(/^address/)
  const socket = join(folder, 'worker.sock')
  const door = opened.use(startMyelin(['door', '--socket', socket, '--only-type', 'task-*'], here))
  await door.line(/^socket /)

  const limited = dialDoor(socket)
  const other = dialDoor(join(folder, '.myelin/door.sock'))
  const greetings = [await limited.next(), await other.next()]
  assert.equal(greetings[0]?.peer, greetings[1]?.peer)
  assert.equal(await listen(limited, 2, 'question'), 'NODE_DOOR_FORBIDDEN')
  assert.equal(await listen(limited, 3, 'task-one'), 'ok')
  assert.equal(await listen(other, 2, 'question'), 'ok')
  assert.equal(await listen(other, 3, 'task-one'), 'FABRIC_HANDLER_EXISTS')
})
