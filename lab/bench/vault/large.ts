// One task of the bench "vault-size", in a process of its own: TASK FOLDER KEYS. It prints its figures
// as JSON. The agents have default settings, and meet over the loopback.

import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { createAgent } from '@myelin/node'
import type { Vault } from '@myelin/vault'
import { median } from '../harness.ts'

const [task = '', folder = '', written = ''] = process.argv.slice(2)
const size = Number(written)
const transactionKeys = 1000
const transactionsUnderWay = 16
const groupKeys = 100
/** A prime, so that its multiples reach each key once, and neighbours are written far apart. */
const stride = 15_485_863

const prefixOf = (group: number) => `customer/${String(group).padStart(7, '0')}/`
const keyOf = (number: number) =>
  `${prefixOf(Math.floor(number / groupKeys))}${String(number % groupKeys).padStart(2, '0')}`
const anyKey = () => keyOf(Math.floor(Math.random() * size))
const anyPrefix = () => prefixOf(Math.floor((Math.random() * size) / groupKeys))
const peakMb = () => process.resourceUsage().maxRSS / 1000
const start = (name: string) =>
  createAgent({ name, home: join(folder, name), listen: ['/ip4/127.0.0.1/tcp/0'] })

async function fill(): Promise<readonly number[]> {
  await using alice = await start('alice')
  const vault = await alice.vault.open('large')
  const before = process.cpuUsage()
  const tookMs = await timed(async () => {
    let running: Promise<number>[] = []
    for (let from = 0; from < size; from += transactionKeys) {
      const writing = vault.transaction((changes) => {
        for (let i = from; i < from + transactionKeys; i += 1)
          changes.set(keyOf((i * stride) % size), `value ${String(i).padStart(15, '0')}`)
      })
      if (running.push(writing) < transactionsUnderWay) continue
      await Promise.all(running)
      running = []
    }
    await Promise.all(running)
  })
  const { user, system } = process.cpuUsage(before)
  await alice.close()
  const bytes = statSync(join(folder, 'alice', 'vaults', `${vault.id}.sqlite`)).size
  return [(1000 * tookMs) / size, (user + system) / size, peakMb(), bytes / size]
}

async function copy(): Promise<readonly number[]> {
  await using alice = await start('alice')
  await using bob = await start('bob')
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const vault = await alice.vault.open('large')
  const tookMs = await timed(async () => {
    await vault.permit(bob.id, [{ may: ['read'] }])
    await equal(await bob.vault.join('large', { from: alice.id }), vault)
  })
  assert.equal((await bob.vault.get('large')).keys(anyPrefix()).length, groupKeys)
  return [(1000 * tookMs) / size, peakMb()]
}

async function use(): Promise<readonly number[]> {
  const startMs = performance.now()
  await using alice = await start('alice')
  const vault = await alice.vault.open('large')
  const listKeys = () => assert.equal(vault.keys(anyPrefix()).length, groupKeys)
  const figures = [
    performance.now() - startMs,
    await timed(listKeys),
    await timed(listKeys, 50),
    await timed(() => assert.ok(vault.get(anyKey())), 50),
    await timed(async () => {
      for await (const { cursor } of vault.changes({ prefix: anyPrefix(), after: '' }))
        if (cursor !== '') break
    }),
    await timed(() => Promise.all([alice.vault.list(), alice.health()])),
    await timed(() => vault.prove(anyKey())),
    await timed(() => vault.set(anyKey(), 'changed'), 100),
  ]
  await using bob = await start('bob')
  const copied = await bob.vault.get('large')
  const invitation = await alice.invite({ roles: ['member'] })
  figures.push(
    await timed(() => bob.join(invitation, { roles: ['member'] }).then(() => equal(copied, vault))),
  )
  return [...figures, peakMb()]
}

async function equal(copied: Vault, vault: Vault): Promise<void> {
  while (copied.size < vault.size) await setTimeout(1)
  await copied.settled()
}

/** The median, in ms. */
async function timed(work: () => unknown, times = 1): Promise<number> {
  const timesMs: number[] = []
  while (timesMs.length < times) {
    const startMs = performance.now()
    await work()
    timesMs.push(performance.now() - startMs)
  }
  return median(timesMs)
}

const tasks: Readonly<Record<string, () => Promise<readonly number[]>>> = { fill, copy, use }
console.log(JSON.stringify(await tasks[task]?.()))
