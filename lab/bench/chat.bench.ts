// A chat with 20 users, beside the AI SDK's own transport over HTTP. Myelin runs as the built package with its defaults, so
// it encrypts and stores each answer. The other does neither.

import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { type Bench, type Contender, defineBench } from './harness.ts'
import { temporaryFolder } from './peers/temporary.ts'

const root = resolve(import.meta.dirname, '../..')
const peer = 'AI SDK over HTTP'

export const bench: Bench = defineBench({
  name: 'chat',
  summary: "A chat with 20 users, beside the AI SDK's own transport.",
  open: async ({ isQuick = false }) => {
    await using open = new AsyncDisposableStack()
    await promisify(execFile)(process.execPath, [join(root, 'scripts', 'package.ts')])
    const cwd = temporaryFolder()
    const tokens = isQuick ? '5' : '100'
    /** Returns what writes a line to the program, and resolves with its next one. */
    const start = (file: string, ...words: string[]): ((line?: string) => Promise<string>) => {
      const child = spawn(process.execPath, [join(import.meta.dirname, 'chat', file), ...words], {
        cwd,
        env: { PATH: process.env.PATH, HOME: cwd },
        stdio: ['pipe', 'pipe', 'inherit'],
      })
      const ended = once(child, 'exit')
      open.defer(async () => void (child.kill('SIGKILL') && (await ended)))
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
      return async (line) => {
        if (line !== undefined) child.stdin.write(`${line}\n`)
        return (await lines.next()).value ?? Promise.reject(new Error(`${file} has ended`))
      }
    }
    const contender = async (name: string): Promise<Contender> => {
      const users = start('users.mjs', name, await start('server.mjs', name, tokens)(), tokens)
      return { name, sample: async () => JSON.parse(await users(randomUUID())) }
    }
    const contest = {
      title: 'a chat with 20 users',
      metrics: [
        { metric: 'the wait for the first token', unit: 'ms' },
        {
          metric: "the server's processor time for an answer of 100 tokens",
          unit: 'ms',
          goals: [{ peer, atMost: 1.5 }],
        },
      ],
      contenders: [await contender('myelin'), await contender(peer)],
    }
    const opened = open.move()
    return { contests: [contest], [Symbol.asyncDispose]: () => opened.disposeAsync() }
  },
})
