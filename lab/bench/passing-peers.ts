// What peers leave behind that have come and gone: `npm run lab -- passing-peers [pass|certificate] [PEERS]`.
// A member with a home and a bounded view meets whole agents over TCP, four at a time. Each sends one request and ends. They run in
// processes of their own, so the heap and the processor time are those of the one agent.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { AgentKeys, MeshKey, saveAgentKeys } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'

const atOnce = 4
const peersInRow = 1000
const listen = ['/ip4/127.0.0.1/tcp/0']

const [, , admission = 'pass', peersText = '12000', role] = process.argv
await (role === 'visitors' ? sendVisitors() : host())

async function host(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-passing-'))
  const visitors = fork(import.meta.filename, [admission, peersText, 'visitors'])
  const failed = new AbortController()
  visitors.on('exit', () => failed.abort(new Error('a visit has failed')))
  const answer = async () => (await once(visitors, 'message', { signal: failed.signal }))[0]
  try {
    const home = join(folder, 'home')
    const admits = await answer()
    const mesh = { ...admits.mesh, isOn: true, view: 'bounded' } as const
    await using agent = await createAgent({ name: 'host', home, listen, ...admits, mesh })
    agent.handle('data', ({ payload }) => payload)
    console.log('peers  heap MB  buffers MB  RSS MB  home MB  trusted  processor ms for each')
    let cpu = process.cpuUsage()
    for (let peers = 0; ; peers += peersInRow) {
      const { user, system } = process.cpuUsage(cpu)
      await sleep(2000)
      globalThis.gc?.()
      const { heapUsed, external, rss } = process.memoryUsage()
      const sizes = [heapUsed, external, rss, bytesIn(home)].map((bytes) =>
        (bytes / 1e6).toFixed(1),
      )
      const cpuMs = ((user + system) / 1000 / peersInRow).toFixed(1)
      console.log([peers, ...sizes, agent.trust.list().length, cpuMs].join('\t'))
      if (peers >= Number(peersText)) return
      cpu = process.cpuUsage()
      visitors.send({ address: agent.addresses[0], id: agent.id })
      await answer()
    }
  } finally {
    visitors.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** A visit that fails ends the run. */
async function sendVisitors(): Promise<void> {
  const mesh = { key: MeshKey.generate(systemRandom).toText(), admission: 'accept' } as const
  const swarm = admission === 'pass' ? undefined : await CertifiedSwarm.open()
  process.send?.(
    swarm
      ? { certificates: { admission: 'accept', anchors: swarm.anchors, roles: ['member'] } }
      : { mesh },
  )
  process.on('disconnect', () => process.exit())
  let made = 0
  const start = async (): Promise<NodeAgent> => {
    const name = `visitor-${made++}`
    if (swarm === undefined) return await createAgent({ name, listen, mesh })
    // The swarm would keep each agent that it starts, and gigabytes of them stall this process.
    const [keys, store] = [AgentKeys.generate(systemRandom), memoryStore()]
    await saveAgentKeys(keys, { store, random: systemRandom })
    const { chain } = await swarm.issue(name, keys)
    const certificates = { admission: 'accept', anchors: swarm.anchors, chain } as const
    return await createAgent({ name, listen, store, certificates })
  }
  process.on('message', async ({ address, id }: { address: string; id: NodeAgent['id'] }) => {
    const visit = async () => {
      for (let i = 0; i < peersInRow / atOnce; i += 1) {
        await using agent = await start()
        if (swarm)
          await agent.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: 0 })
        await agent.request(address, 'data', new Uint8Array(100))
      }
    }
    await Promise.all(Array.from({ length: atOnce }, visit))
    process.send?.('done')
  })
}

function bytesIn(folder: string): number {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  const sizeOf = (file: string) =>
    statSync(join(folder, file), { throwIfNoEntry: false })?.size ?? 0
  return files.reduce((sum, file) => sum + sizeOf(file), 0)
}
