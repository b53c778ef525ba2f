// myelin hook: called by coding agents at certain moments of a session.

import type { DefineCommand } from '@myelin/command'
import { defineCommand, readInput, usageError } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import {
  type HookAnswer,
  type HookClient,
  type HookInput,
  hookClients,
  hookEvents,
} from '../connect/hook-dialects.ts'
import { runHook } from '../connect/hook-run.ts'

const deliveryMs = 30_000
const inputBytesMax = 64 * 1024 * 1024

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const hook = define({
  name: 'hook',
  summary: 'Tell a coding agent of new messages (letters); its hooks call this.',
  details: [
    '"myelin connect" adds this command to the hooks of a client. It prints the JSON that the client expects if there are letters that the session has not been told of, and otherwise nothing.',
    'At the end of a turn of Claude Code, the command stays in the background and ends with 2 when a letter arrives, which wakes the session.',
  ],
  operands: { event: { describes: 'What has happened in the session.', values: hookEvents } },
  options: {
    client: {
      kind: 'text',
      value: 'CLIENT',
      values: hookClients,
      describes: 'The program whose hook this is.',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent in this folder instead of the one of this machine.',
    },
  },
  examples: ['myelin hook prompt --client codex'],
  run: async ({ host, operands, options, environment }) => {
    const event = hookEvents.find((one) => one === operands.event)
    if (event === undefined)
      throw usageError(`EVENT is one of ${hookEvents.join(', ')}`, {
        name: operands.event,
        known: hookEvents,
      })
    const client = hookClients.find((one) => one === options.client)
    if (client === undefined) throw usageError(`--client is one of ${hookClients.join(', ')}`)
    const home = options.home ?? (environment.MYELIN_HOME || undefined)
    const input = await readHookInput()
    const call = { host, event, client: client as HookClient, input, home, environment }
    return await runHook(call, deliver)
  },
})

/** Resolves with false unless the client has taken the text. */
async function deliver({ stdout, stderr, run }: HookAnswer): Promise<boolean> {
  if (stdout !== undefined) return await print(process.stdout, stdout)
  if (stderr !== undefined) return await print(process.stderr, stderr)
  if (run === undefined) return false
  const { spawnSync } = await import('node:child_process')
  const [program, ...words] = run
  return spawnSync(program, words, { stdio: 'ignore', timeout: deliveryMs }).status === 0
}

/** A client that has given up on the hook has closed the pipe. */
function print(stream: NodeJS.WriteStream, line: string): Promise<boolean> {
  stream.on('error', () => {})
  return new Promise((resolve) => stream.write(`${line}\n`, (error) => resolve(!error)))
}

/** What the client says about the session. A hook works without it. */
async function readHookInput(): Promise<HookInput> {
  if (process.stdin.isTTY) return {}
  try {
    const text = new TextDecoder().decode(await readInput(inputBytesMax))
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    return {}
  }
}
