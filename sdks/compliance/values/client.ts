// The client of the table in TypeScript, for an agent of the program's own or an attached one. README.md has
// the commands.

import { inspect, isDeepStrictEqual } from 'node:util'
import type { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'
import { table } from './table.ts'

export type TableAgent = Awaited<ReturnType<typeof createAgent>>

export interface Client {
  run(command: string): Promise<string>
}

/** It sends through `near`, where its jobs and the vault are too, and receives at `far`. */
export async function openClient(
  name: string,
  [near, far]: readonly [TableAgent, TableAgent],
): Promise<Client> {
  const seen: string[] = []
  const note = <Value>(value: Value): Value => {
    seen.push(verdict(value))
    return value
  }
  const type = jsonType({ name })
  far.types.register(type)
  far.handle(name, ({ payload }) => note(payload))
  far.topics.subscribe(name, ({ payload }) => {
    // Java and Rust publish bytes.
    const read = payload instanceof Uint8Array ? type.decode(payload) : undefined
    note(read?.ok ? read.value : payload)
  })
  near.jobs.work(name, ({ input }) => note(input))
  near.jobs.work(`${name}-steps`, async (job) => {
    const [row = '', label = ''] = job.input as string[]
    return await job.step('make', () => wrapped(row, label)).then(verdict, refused)
  })
  const vault = await near.vault.open('table')

  async function call([kind, to = '', row = '', label = '']: readonly string[]): Promise<unknown> {
    const value = wrapped(row, label)
    const calls: Record<string, () => Promise<unknown>> = {
      next: () => eventually(() => seen.length > 0).then(() => seen.shift()),
      send: () => near.send(far.id, to, value),
      mail: () => near.mail.send(far.id, to, value).then(() => {}),
      publish: () => near.topics.publish(to, value, { type: 'json' }).then(() => {}),
      request: async () => verdict((await near.request(far.id, to, value)).payload),
      job: async () => verdict(await (await near.jobs.submit(to, value)).result()),
      step: async () => await (await near.jobs.submit(`${name}-steps`, [row, label])).result(),
      'vault-set': () => vault.set(to, value).then(() => {}),
      'vault-get': async () => verdict(await vault.get(to)),
      'cluster-set': async () => {
        await near.cluster.put(to, (row === 'bytes' ? value.field[0] : value) as Uint8Array)
      },
      'cluster-get': async () => {
        const found = (await near.cluster.get(to))?.value
        return verdict(found instanceof Uint8Array ? { row: 'bytes', field: [found] } : found)
      },
    }
    return await calls[kind ?? '']?.()
  }
  return {
    run: (command) => call(command.split(' ')).then((said) => `${said ?? 'ok'}`, refused),
  }
}

function refused(error: Error): string {
  return `refused ${error.message}`
}

function wrapped(row: string, label: string) {
  return { row: label, field: [table[row]?.typescript] }
}

function verdict(value: unknown): string {
  const { row } = value as { readonly row: string }
  return isDeepStrictEqual(value, wrapped(row, row))
    ? `equal ${row}`
    : `different ${inspect(value)}`
}
