// One of the two agents of main.ts: the one that is backed up, or the peer that keeps it busy.

import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AgentId } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { serve } from '../../child.ts'

const pauseMs = 5
/** On Linux, its second number is how many ns this thread has waited for a processor. */
const schedulerFile = '/proc/thread-self/schedstat'
const payload = new Uint8Array(1024)
const common = { listen: ['/ip4/127.0.0.1/tcp/0'], log: { level: 'error' } } as const
let agent: NodeAgent
const fresh = () => ({
  requestsMs: [] as number[],
  mailsMs: [] as number[],
  heldMs: 0,
  rssBytes: 0,
})
let seen = fresh()

export type Seen = typeof seen

async function repeat(
  kind: 'requestsMs' | 'mailsMs',
  work: () => Promise<unknown>,
): Promise<never> {
  for (;;) {
    const startMs = performance.now()
    await work()
    seen[kind].push(performance.now() - startMs)
    await sleep(pauseMs)
  }
}

/** Notes how late a timer is because of the agent's own work, its locks and its disk. */
async function watchEventLoop(): Promise<never> {
  const queuedMs = () => Number(readFileSync(schedulerFile, 'utf8').split(' ')[1]) / 1e6
  // A wait for a processor between the two readings would count as the agent's own time.
  const ownMs = (): number => {
    const [before, nowMs, after] = [queuedMs(), performance.now(), queuedMs()]
    return before === after ? nowMs - after : ownMs()
  }
  for (let lastMs = ownMs(); ; ) {
    await sleep(pauseMs)
    const nowMs = ownMs()
    seen.heldMs = Math.max(seen.heldMs, nowMs - lastMs - pauseMs)
    lastMs = nowMs
  }
}

async function readMail(): Promise<void> {
  for await (const mail of agent.mail.inbox()) void mail.ack()
}

serve({
  host: async ({ home, passphrase }: { home: string; passphrase?: string }) => {
    agent = await createAgent({ ...common, home, passphrase })
    agent.handle('data', () => payload)
    void readMail()
    if (existsSync(schedulerFile)) void watchEventLoop()
    setInterval(() => {
      seen.rssBytes = Math.max(seen.rssBytes, process.memoryUsage.rss())
    }, 50)
    return { id: agent.id, token: await agent.invite({ roles: ['member'] }) }
  },
  call: async ({ id, token }: { id: AgentId; token: string }) => {
    agent = await createAgent(common)
    await agent.join(token, { roles: ['member'] })
    void repeat('requestsMs', () => agent.request(id, 'data', payload))
    void repeat('mailsMs', () => agent.send(id, 'data', payload, { receipt: 'stored' }))
  },
  take: () => {
    const taken = seen
    seen = fresh()
    return taken
  },
})
