// The brokers of the fleet, and what they count.

import { execFileSync } from 'node:child_process'
import { natsServer, redisServer, type Server } from '@myelin/fixtures/servers/servers'
import { freePort } from '@myelin/testkit'

export interface CountingBroker extends Server {
  /** In Redis, these include the commands inside scripts. In NATS, they are the messages from clients. */
  commands(): Promise<number>
  /** The memory of Redis, and the files of NATS. */
  bytes(): Promise<number>
  consumers?(): Promise<number>
}

export const brokers: Readonly<Record<string, () => Promise<CountingBroker>>> = {
  async redis() {
    const server = await redisServer()
    const figure = (name: string) => async () =>
      Number(
        new RegExp(`^${name}:([0-9]+)`, 'm').exec(
          String(execFileSync('redis-cli', ['-u', server.url, 'info'])),
        )?.[1],
      )
    return { ...server, commands: figure('total_commands_processed'), bytes: figure('used_memory') }
  },
  async nats() {
    const host = `127.0.0.1:${await freePort()}`
    const server = await natsServer(undefined, `http: "${host}"`)
    const read = async <Page>(path: string) =>
      (await (await fetch(`http://${host}/${path}`)).json()) as Page
    const messages = new Map<number, number>()
    return {
      ...server,
      async commands() {
        const { connections } = await read<{ connections: { cid: number; in_msgs: number }[] }>(
          'connz?state=all',
        )
        // A connection that is closing can be listed twice, or not at all.
        for (const { cid, in_msgs } of connections)
          messages.set(cid, Math.max(in_msgs, messages.get(cid) ?? 0))
        return messages.values().reduce((sum, count) => sum + count, 0)
      },
      bytes: async () => (await read<{ bytes: number }>('jsz')).bytes,
      consumers: async () => (await read<{ consumers: number }>('jsz')).consumers,
    }
  },
}
