// One agent of the soak of mixes, in a process of its own that may be killed at any time. It notes each mail that it
// has handled in a file, which outlives it.

import { closeSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { createAgent, type NodeAgent } from '@myelin/node'
import { serve } from '../../child.ts'

export interface MixAgentOptions {
  readonly name: string
  readonly home: string
  readonly port: number
  readonly key: string
  readonly coverMs: number
  /** Members that are there already. */
  readonly doors: readonly string[]
}

export interface MixAgentPlace {
  readonly id: NodeAgent['id']
  readonly address: string
}

export interface MixMail {
  readonly to: NodeAgent['id']
  readonly text: string
}

export const handledFile = 'handled.txt'

let agent: NodeAgent | undefined

serve({
  start: async ({ name, home, port, key, coverMs, doors }: MixAgentOptions) => {
    const handled = openSync(join(home, handledFile), 'a')
    process.once('exit', () => closeSync(handled))
    agent = await createAgent({
      name,
      home,
      listen: [`/ip4/127.0.0.1/tcp/${port}`],
      log: { level: 'error' },
      mesh: { isOn: true, admission: 'accept', key },
      mix: { coverMs },
      prepare: (made) => {
        made.handle('data', ({ payload }) => {
          writeSync(handled, `${new TextDecoder().decode(payload as Uint8Array)}\n`)
        })
      },
    })
    if (doors.length > 0) agent.mesh?.join(doors)
    return { id: agent.id, address: agent.addresses[0] ?? '' } satisfies MixAgentPlace
  },
  members: () => agent?.mesh?.members().filter(({ state }) => state === 'alive').length ?? 0,
  /** Resolves when the recipient has signed that its handler has succeeded. */
  write: async ({ to, text }: MixMail) => {
    const options = { path: 'mix', receipt: 'read', idempotencyKey: text } as const
    await agent?.mail.send(to, 'data', new TextEncoder().encode(text), options)
  },
  close: async () => await agent?.close(),
})
