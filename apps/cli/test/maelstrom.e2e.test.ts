// Three processes of `myelin maelstrom-node`, and a router between them that loses some messages.

import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { type Body, type MaelstromMessage, readMessage } from '@myelin/maelstrom'
import { eventually, patientMs, SeededRandom } from '@myelin/testkit'

const names = ['n0', 'n1', 'n2']
/** No process outlives a test that fails to end it. */
const lifetimeMsMax = patientMs(60_000)

class Router implements AsyncDisposable {
  readonly #nodes = new Map<string, ChildProcessWithoutNullStreams>()
  readonly #calls = new Map<number, (answer: Body) => void>()
  readonly #random = new SeededRandom('router')
  readonly problems: string[] = []

  constructor() {
    for (const name of names) {
      const words = [...commandWords, 'maelstrom-node']
      const env = { PATH: process.env.PATH ?? '' }
      const node = spawn(commandProgram, words, { cwd: tmpdir(), env, timeout: lifetimeMsMax })
      node.stderr.setEncoding('utf8').on('data', (text: string) => this.problems.push(text))
      createInterface({ input: node.stdout }).on('line', (line) => {
        const message = readMessage(line)
        if (message === undefined) this.problems.push(line)
        else this.#pass(message)
      })
      this.#nodes.set(name, node)
    }
  }

  call(node: string, body: Body): Promise<Body> {
    const id = this.#calls.size + 1
    const answer = new Promise<Body>((resolve) => this.#calls.set(id, resolve))
    this.#pass({ src: 'c1', dest: node, body: { ...body, msg_id: id } })
    return answer
  }

  /** Repeats a call until its answer is as wished. */
  async until(node: string, body: Body, isRequested: (answer: Body) => boolean): Promise<void> {
    const what = `${node} to answer ${JSON.stringify(body)} with ${isRequested}`
    await eventually(async () => isRequested(await this.call(node, body)), { what })
  }

  /** Ends the input of all nodes, and resolves to their exit codes. */
  async end(): Promise<readonly (number | null)[]> {
    const codes = [...this.#nodes.values()].map(
      (node) => new Promise<number | null>((resolve) => node.once('exit', resolve)),
    )
    for (const node of this.#nodes.values()) node.stdin.end()
    return await Promise.all(codes)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes.values()) node.kill('SIGKILL')
  }

  #pass(message: MaelstromMessage): void {
    const { src, dest, body } = message
    const node = this.#nodes.get(dest)
    if (node === undefined) this.#calls.get(body.in_reply_to ?? 0)?.(body)
    else if (node.stdin.writable && (!names.includes(src) || !this.#random.chance(0.1)))
      node.stdin.write(`${JSON.stringify(message)}\n`)
  }
}

test('processes serve all workloads over their standard input and output', {
  timeout: lifetimeMsMax,
}, async () => {
  await using router = new Router()
  for (const name of names) {
    const answer = await router.call(name, { type: 'init', node_id: name, node_ids: names })
    assert.equal(answer.type, 'init_ok')
  }
  const ids = await Promise.all(names.map((name) => router.call(name, { type: 'generate' })))
  assert.equal(new Set(ids.map(({ id }) => id)).size, names.length)

  for (const [i, name] of names.entries()) await router.call(name, { type: 'add', element: i })
  for (const name of names)
    await router.until(name, { type: 'read' }, ({ value }) => {
      return Array.isArray(value) && value.toSorted().join() === '0,1,2'
    })

  const write = { type: 'write', key: 1, value: 'a' }
  await router.until('n0', write, ({ type }) => type === 'write_ok')
  const swap = { type: 'cas', key: 1, from: 'a', to: 'b' }
  // A swap whose answer was lost has taken effect, so the next one finds another value.
  await router.until('n1', swap, ({ type, code }) => type === 'cas_ok' || code === 22)
  await router.until('n2', { type: 'read', key: 1 }, ({ value }) => value === 'b')

  const unknown = await router.call('n0', { type: 'txn', txn: [] })
  assert.deepEqual([unknown.type, unknown.code], ['error', 10])
  assert.deepEqual(await router.end(), [0, 0, 0])
  assert.deepEqual(router.problems, [])
})
