// Starts agents on the machines of a test network, and steers them.

import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { withDeadline } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { Machine } from '@myelin/fixtures/networks/namespaces'
import type { CreateAgentOptions } from '@myelin/node'

export interface Member {
  readonly id: string
  /** The last of its addresses that has an IP address. */
  readonly address: string
  /** Runs a command of member.ts. Rejects if the agent has missed a number. */
  ask<Answer>(word: string, text?: string | number): Promise<Answer>
  kill(): void
}

const timeoutMs = 60_000

export async function startMember(machine: Machine, options: CreateAgentOptions): Promise<Member> {
  const program = join(import.meta.dirname, 'member.ts')
  const words = ['--conditions=@myelin/source', program, JSON.stringify(options)]
  const child = machine.steer(process.execPath, words)
  child.stderr.pipe(process.stderr)
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const next = async (word: string) => {
    const what = `"${word}" of ${options.name}`
    const { value = 'the process has ended' } = await withDeadline(lines.next(), {
      clock,
      timeoutMs,
      what,
    })
    if (!value.startsWith(`${word} `)) throw new Error(`${what}: ${value}`)
    return JSON.parse(value.slice(word.length))
  }
  const { id, addresses }: { id: string; addresses: string[] } = await next('ready')
  return {
    id,
    address: addresses.findLast((address) => /\/ip[46]\//.test(address)) ?? '',
    ask: (word, text = '') => {
      child.stdin.write(`${word} ${text}\n`)
      return next(word)
    },
    kill: () => void child.kill('SIGKILL'),
  }
}
