import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect as connectSocket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, test } from 'node:test'
import { connectCoordinator } from '@myelin/fabric'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import {
  defaultPlan,
  evaluate,
  models,
  networkFromFile,
  swarmModel,
  testDigits,
} from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { shm } from '@myelin/transport'

const small = ['--rounds', '3', '--examples', '1200', '--epochs', '1']
const children: ChildProcess[] = []

after(() => {
  for (const child of children) child.kill('SIGKILL')
})

interface Finished {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

function start(...words: string[]): ChildProcess {
  const child = spawn(commandProgram, [...commandWords, ...words], {
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  children.push(child)
  return child
}

async function run(...words: string[]): Promise<Finished> {
  const child = start(...words)
  let [stdout, stderr] = ['', '']
  child.stdout?.on('data', (chunk) => (stdout += chunk))
  child.stderr?.on('data', (chunk) => (stderr += chunk))
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, stdout, stderr }
}

interface Document {
  readonly accuracy: number
  readonly agents: number
  readonly processes: readonly number[]
  readonly rounds: readonly {
    readonly round: number
    readonly accuracy: number
    readonly bytes: number
    readonly messages: number
  }[]
  readonly handshakeMs: { readonly p50: number; readonly p99: number }
  readonly roundTripMs: { readonly p50: number; readonly p99: number }
  readonly seconds: number
  readonly security: string
  readonly killed: readonly number[]
  readonly restarts: number
  readonly coordinators: number
  readonly takeovers: number
  readonly reassigned: number
  readonly epsilon?: number
  readonly confirmed: number
  readonly rejected: number
}

function documentOf({ code, stdout, stderr }: Finished): Document {
  assert.equal(code, 0, stderr)
  return JSON.parse(stdout) as Document
}

test('a swarm trains in separate processes over hybrid sessions and says so in one document', async () => {
  verifies('R077', 'R078')
  const document = documentOf(await run('swarm', '--json', '--agents', '3', ...small))
  assert.equal(document.agents, 3)
  assert.equal(new Set(document.processes).size, 4)
  assert.ok(!document.processes.includes(process.pid))
  assert.deepEqual(
    document.rounds.map(({ round }) => round),
    [1, 2, 3],
  )
  // Ten classes: chance is 10 %.
  assert.ok(
    document.accuracy > 0.5 && document.accuracy === document.rounds.at(-1)?.accuracy,
    `${document.accuracy}`,
  )
  // Each of three workers gets and sends 636,040 bytes of weights a round, which compress a little.
  for (const round of document.rounds)
    assert.ok(round.bytes > 5 * 636_040 && round.messages >= 12, JSON.stringify(round))
  assert.match(document.security, /^XKhfs .* over tcp$/)
  assert.ok(document.handshakeMs.p50 > 0 && document.handshakeMs.p99 >= document.handshakeMs.p50)
  assert.ok(document.seconds > 0)
})

test('a worker killed in the middle of a task is replaced, over IPC', {
  tags: ['slow'],
}, async () => {
  verifies('R078')
  const document = documentOf(
    await run('swarm', '--json', '--agents', '3', '--transport', 'ipc', '--kill-worker', ...small),
  )
  assert.equal(document.killed.length, 1)
  assert.ok(document.reassigned >= 1)
  assert.equal(document.rounds.length, 3)
  assert.match(document.security, /over ipc$/)
})

test('a private swarm loses a worker in the middle of a round, and the sum of the others counts', {
  tags: ['slow'],
}, async () => {
  verifies('R242', 'R201')
  const words = ['--private', '--agents', '4', '--kill-worker', ...small]
  const finished = await run('swarm', '--json', ...words)
  const document = documentOf(finished)
  assert.equal(document.killed.length, 1)
  // The workers may not have read the receipts of the last round when the training ends.
  assert.ok(document.confirmed >= 4 && document.confirmed <= 10, `${document.confirmed}`)
  assert.match(finished.stderr, /has dropped out .*; the others remove its masks/)
  // On a slow machine the last worker may come after the first round.
  const updates = finished.stderr.match(/(?<=from )\d(?= updates)/g)?.map(Number)
  assert.ok(updates?.length === 3 && updates.every((one) => one >= 2 && one <= 4))
  assert.ok(updates.at(-1) !== 4)
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
})

test('a swarm learns from compressed updates, which take a small part of the bytes', {
  tags: ['slow'],
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-swarm-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'digits.safetensors')
  const words = ['--compress', 'top-k', '--agents', '3', '--save', file, ...small]
  const document = documentOf(await run('swarm', '--json', ...words))
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
  assert.equal(document.rejected, 0)
  // Each worker still gets 636,040 bytes of weights a round.
  for (const { bytes } of document.rounds) assert.ok(bytes < 3.2 * 636_040, `${bytes}`)
  // The file has the network whose accuracy the command prints.
  const network = networkFromFile(readFileSync(file))
  assert.ok(network.ok)
  assert.equal(evaluate(network.value, testDigits(defaultPlan)).accuracy, document.accuracy)
})

test('a swarm trains the convolutions that it is asked for, and keeps them in a file', {
  tags: ['slow'],
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-swarm-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'digits.safetensors')
  const words = ['--model', 'convolution', '--agents', '3', '--save', file, ...small]
  const document = documentOf(await run('swarm', '--json', ...words))
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
  const network = networkFromFile(readFileSync(file))
  assert.ok(network.ok)
  assert.equal(network.value.model, models.convolution)
  assert.equal(evaluate(network.value, testDigits(defaultPlan)).accuracy, document.accuracy)
})

test('a swarm learns with corrected gradients, and without waiting for all workers', {
  tags: ['slow'],
}, async () => {
  const words = ['--agents', '3', '--model', 'convolution', ...small]
  for (const strategy of ['scaffold', 'fedbuff', 'diloco']) {
    const finished = await run('swarm', '--json', '--strategy', strategy, ...words)
    const { accuracy, rejected } = documentOf(finished)
    assert.ok(accuracy > 0.3, `${strategy} ${accuracy}`)
    assert.equal(rejected, 0)
    // With fedbuff, two of three updates are enough.
    const updates = finished.stderr.match(/(?<=from )\d(?= updates)/g)
    assert.equal(updates?.[0], strategy === 'fedbuff' ? '2' : '3')
  }
})

test('two servers train with updates that neither of them can read', {
  tags: ['slow'],
}, async () => {
  const words = ['--two-servers', '--agents', '3', '--rounds', '2', '--examples', '1200']
  const document = documentOf(await run('swarm', '--json', ...words))
  assert.equal(new Set(document.processes).size, 5)
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
  assert.equal(document.rejected, 0)
})

test('with --gpu, workers say what computes their proofs, and the training goes on', {
  tags: ['slow'],
}, async () => {
  verifies('R113')
  const refused = await run('swarm', '--gpu')
  assert.equal(refused.code, 2)
  assert.match(refused.stderr, /only the proofs of --two-servers/)
  const words = ['--two-servers', '--gpu', '--agents', '3', '--rounds', '2', '--examples', '1200']
  const finished = await run('swarm', '--json', ...words)
  assert.match(finished.stderr, /^worker \d computes its proofs on the [CG]PU: .+/m)
  const document = documentOf(finished)
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
  assert.equal(document.rejected, 0)
})

test('the median goes on learning when one worker sends reversed updates', {
  tags: ['slow'],
}, async () => {
  verifies('R296')
  const words = ['--average', 'median', '--agents', '4', '--reverse-worker', ...small]
  const document = documentOf(await run('swarm', '--json', ...words))
  assert.ok(document.accuracy > 0.5, `${document.accuracy}`)
})

test('a training ends before it exceeds its privacy budget, and says what it has spent', {
  tags: ['slow'],
}, async () => {
  verifies('R241', 'R202')
  const words = [
    '--epsilon',
    '8',
    '--noise',
    '0.8',
    '--agents',
    '2',
    '--rounds',
    '9',
    '--epochs',
    '1',
  ]
  const finished = await run('swarm', '--json', ...words, '--examples', '3000')
  const { epsilon, rounds } = documentOf(finished)
  assert.ok(epsilon !== undefined && epsilon > 4 && epsilon <= 8, `${epsilon}`)
  assert.ok(rounds.length >= 1 && rounds.length < 9)
  assert.match(finished.stderr, /would exceed the privacy budget, so the training ends/)
})

test('a private worker sends a coordinator that is not private nothing', {
  tags: ['slow'],
}, async () => {
  const coordinator = start('swarm', 'coordinate', '--json', '--agents', '1', ...small)
  const lines = createInterface({ input: coordinator.stdout as NodeJS.ReadableStream })
  let assigned = 0
  for await (const text of lines) {
    const line = JSON.parse(text) as Line
    if (line.event === 'token')
      start('swarm', 'work', '--json', '--private', '--token', '-').stdin?.end(line.token)
    assert.notEqual(line.swarm?.kind, 'update-accepted')
    if (line.swarm?.kind === 'task-assigned') assigned += 1
    if (assigned === 2) break
  }
  coordinator.kill('SIGKILL')
})

test('the swarm trains over shared memory', {
  tags: ['slow'],
  skip: !shm.isAvailable() && 'no shared memory here',
}, async () => {
  const words = ['swarm', '--json', '--agents', '2', '--transport', 'shm', ...small]
  assert.match(documentOf(await run(...words)).security, /over shm$/)
})

test('a coordinator killed in the middle of a round comes back and goes on where it was', {
  tags: ['slow'],
}, async () => {
  const finished = await run('swarm', '--json', '--agents', '3', '--restart-coordinator', ...small)
  const document = documentOf(finished)
  assert.equal(document.restarts, 1)
  assert.deepEqual(
    document.rounds.map(({ round }) => round),
    [1, 2, 3],
  )
  assert.match(finished.stderr, /resumes after round 1/)
})

test('another coordinator takes over when the one that leads is killed, and no round is lost', {
  tags: ['slow'],
}, async () => {
  const finished = await run('swarm', '--json', '--agents', '2', '--kill-coordinator', ...small)
  const document = documentOf(finished)
  const { killed, coordinators, takeovers, restarts } = document
  assert.deepEqual([killed.length, coordinators, takeovers, restarts], [1, 3, 1, 0])
  assert.deepEqual(
    document.rounds.map(({ round }) => round),
    [1, 2, 3],
  )
  assert.match(finished.stderr, /takes over\ncoordinator resumes after round 1\n/)
  const rounds = finished.stderr.match(/^round .\d of 3/gm)
  assert.deepEqual(rounds, ['round  1 of 3', 'round  2 of 3', 'round  3 of 3'])
})

test('the swarm reads MNIST files', {
  tags: ['slow'],
  skip: skipWithout('data/mnist'),
}, async () => {
  const folder = sharedPath('data/mnist') as string
  const words = ['--data', folder, '--agents', '2', '--rounds', '1', '--examples', '4000']
  const document = documentOf(await run('swarm', '--json', ...words))
  assert.ok(document.accuracy > 0.7, `${document.accuracy}`)
})

interface Line {
  readonly event: string
  readonly token?: string
  readonly addresses?: readonly string[]
  readonly swarm?: { readonly kind: string; readonly reason?: string; readonly workers?: number }
  readonly outcome?: {
    readonly rejected: number
    readonly refusals: Readonly<Record<string, number>>
    readonly rounds: readonly unknown[]
  }
  readonly counts?: Readonly<Record<string, number>>
}

test('coordinators that stand by end with the training, and know how it went', {
  tags: ['slow'],
}, async () => {
  const training = ['--agents', '1', '--rounds', '2', '--examples', '200', '--epochs', '1']
  const tokens: string[] = []
  const results: unknown[] = []
  const codes: Promise<unknown>[] = []
  const coordinate = (...words: string[]) => {
    const child = start('swarm', 'coordinate', '--json', ...training, ...words)
    createInterface({ input: child.stdout as NodeJS.ReadableStream }).on('line', (text) => {
      const line = JSON.parse(text) as Line
      if (line.event === 'standby-token') coordinate('--join', '-').stdin?.end(line.token)
      if (line.event === 'token' && tokens.push(line.token ?? '') === 2)
        start('swarm', 'work', '--json', '--token', '-').stdin?.end(tokens.join('\n'))
      if (line.event === 'finished') results.push(line.outcome?.rounds)
    })
    codes.push(once(child, 'exit').then(([code]) => code))
    return child
  }
  coordinate('--standbys', '1')
  for (const code of codes) assert.equal(await code, 0)
  assert.equal(codes.length, 2)
  assert.deepEqual(results[0], results[1])
})

test('a worker that sends rubbish is sent away, a stranger that sends rubbish is closed, and the swarm goes on', {
  tags: ['slow'],
}, async () => {
  const coordinator = start('swarm', 'coordinate', '--json', '--agents', '3', ...small)
  const lines: Line[] = []
  const seen = Promise.withResolvers<Line>()
  const tokens = Promise.withResolvers<readonly string[]>()
  createInterface({ input: coordinator.stdout as NodeJS.ReadableStream }).on('line', (text) => {
    const line = JSON.parse(text) as Line
    lines.push(line)
    const made = lines.flatMap((each) => (each.token === undefined ? [] : [each.token]))
    if (made.length === 3) tokens.resolve(made)
    if (line.event === 'finished') seen.resolve(line)
  })
  const [first, second, third] = await tokens.promise
  for (const token of [first, second])
    start('swarm', 'work', '--json', '--token', '-').stdin?.end(token)

  await using rogue = await createAgent({ name: 'rogue' })
  const chief = await rogue.join(third as string)
  const client = await connectCoordinator(rogue, chief)
  await client.registerAgent()
  const task = await client.requestTaskAssignment()
  const poison = new Uint8Array(new Float32Array(159_010).fill(Number.NaN).buffer)
  const update = {
    model: swarmModel,
    taskId: task?.taskId ?? '',
    round: 0,
    kind: 'weights' as const,
    examples: 400,
    shapes: [[159_010]],
    data: poison,
  }
  const answer = await rogue.request(chief, 'neural-update', update)
  assert.equal((answer.payload as { action: string }).action, 'rejected')
  await assert.rejects(client.registerAgent(), { code: 'FABRIC_HANDLER_REFUSED' })
  await assert.rejects(client.requestTaskAssignment(), { code: 'FABRIC_HANDLER_REFUSED' })
  await assert.rejects(
    rogue
      .send(chief, 'data', new Uint8Array(1))
      .then(() => rogue.request(chief, 'discovery', { action: 'query', records: [] })),
    {
      code: 'FABRIC_FORBIDDEN',
    },
  )

  const port = Number(/\/tcp\/(\d+)/.exec(lines[0]?.addresses?.[0] ?? '')?.[1])
  const stranger = connectSocket(port, '127.0.0.1')
  stranger.write('GET / HTTP/1.1\r\nhost: example\r\n\r\n')
  stranger.on('error', () => {})
  stranger.resume()
  await once(stranger, 'close')

  const { outcome } = await seen.promise
  assert.equal(outcome?.rejected, 1)
  assert.deepEqual(outcome?.refusals, { weights_not_finite: 1 })
  assert.equal(outcome?.rounds.length, 3)
  const refusals = lines.find((line) => line.event === 'refusals')?.counts
  assert.ok((refusals?.['handshake-refused'] ?? 0) >= 1, JSON.stringify(refusals))
  assert.ok((refusals?.['message-forbidden'] ?? 0) >= 1, JSON.stringify(refusals))
  assert.ok(
    lines.some(
      (line) =>
        line.swarm?.kind === 'update-rejected' && line.swarm.reason === 'weights_not_finite',
    ),
  )
})
