// Two machines with homes, for the commands of shares. Ann's agent runs, and Bob has joined her.

import { spawn } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { Machine } from '@myelin/fixtures/duties/machine'
import { LineClient } from '@myelin/fixtures/shares/line-client'
import { freePort } from '@myelin/testkit'

export async function pair(environment = {}) {
  const opened = new AsyncDisposableStack()
  const root = fs.mkdtempSync(join(tmpdir(), 'myelin-shares-'))
  opened.defer(() => fs.rmSync(root, { recursive: true, force: true }))
  const [ann, bob] = [opened.use(new Machine(root, 'ann')), opened.use(new Machine(root, 'bob'))]
  ann.environment = environment
  for (const one of [ann, bob])
    await one.ok('init', '--name', one.name, '--listen', `/ip4/127.0.0.1/tcp/${await freePort()}`)
  await ann.up()
  const role = ['--role', 'member']
  await bob.ok('join', (await ann.ok('invite', ...role)).trim(), ...role)
  return {
    ann,
    bob,
    opened,
    /** It outlives the agent of its machine. */
    beside: ({ folder: cwd }: Machine, words: string[], environment = {}) =>
      opened.use(startMyelin(words, { cwd, environment })),
    use() {
      const words = [...commandWords, 'mcp', 'use', 'ann/it', '--home', bob.home]
      const child = spawn(commandProgram, words, { cwd: root, env: { HOME: root } })
      opened.defer(() => void child.kill('SIGKILL'))
      return Object.assign(new LineClient(child.stdout, child.stdin), { child })
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}
