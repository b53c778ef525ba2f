// Agents with homes that can be restarted, and whose retained topics are in one of the three stores.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { silentLogger } from '@myelin/base'
import type { TrustEntry } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'
import type { TakenPublication } from '../src/feature/members.ts'

let spaces = 0

export async function topicScene(t: TestContext, url?: string) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-topics-'))
  const running = new Set<NodeAgent>()
  t.after(async () => {
    await Promise.all([...running].map((agent) => agent.close()))
    rmSync(folder, { recursive: true, force: true })
  })
  spaces += 1
  const keyFile = join(folder, 'topics.key')
  writeFileSync(keyFile, '5e'.repeat(32))
  const topics = url === undefined ? {} : { broker: `${url}/test${spaces}`, keyFile }
  const ports = new Map<string, number>()
  const boot = async (name: string, options: CreateAgentOptions = {}) => {
    ports.set(name, ports.get(name) ?? (await freePort()))
    const listen = [`/ip4/127.0.0.1/tcp/${ports.get(name)}`]
    const usual = { name, home: join(folder, name), listen, logger: silentLogger, topics }
    const agent = await createAgent({ ...usual, ...options })
    running.add(agent)
    return agent
  }
  const [ann, bob] = [await boot('ann'), await boot('bob')]
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  /** Restarts an agent, at which a peer then has rights only for the topic `news/ai`. */
  const restrict = async (agent: NodeAgent, peer: NodeAgent) => {
    const policyFile = join(folder, 'policy.toml')
    const types = '["json", "topic-read"]'
    const role = `sends = ${types}\nreceives = ${types}\nresources = ["topic/news/ai"]`
    writeFileSync(
      policyFile,
      `[roles.member]\nsends = []\nreceives = []\n[roles.limited]\n${role}\n`,
    )
    await agent.trust.add({ ...(agent.trust.get(peer.id) as TrustEntry), roles: ['limited'] })
    await agent.close()
    return await boot(agent.name, { access: { policyFile } })
  }
  return { folder, topics, boot, restrict, ann, bob }
}

export function publish(agent: NodeAgent, topic: string, ...values: unknown[]) {
  return Promise.all(values.map((value) => agent.topics.publish(topic, value, { type: 'json' })))
}

/** Takes and acknowledges so many publications. */
export async function take(
  reader: { next(options: { timeoutMs: number }): Promise<TakenPublication | undefined> },
  count: number,
): Promise<TakenPublication[]> {
  const taken = []
  while (taken.length < count) {
    const one = await reader.next({ timeoutMs: 30_000 })
    if (one === undefined) throw new Error(`only ${taken.length} of ${count} have come`)
    await one.ack()
    taken.push(one)
  }
  return taken
}

export const payloadsOf = (taken: readonly TakenPublication[]) => taken.map((one) => one.payload)
