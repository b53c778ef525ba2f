// What an agent that works takes of its machine, as a process of its own.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectControl } from '@myelin/daemon/control'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { verifies } from '@myelin/testkit'

const folder = mkdtempSync(join(tmpdir(), 'myelin-footprint-'))
after(() => rmSync(folder, { recursive: true }))

const changes = 2000
const idleMs = 2000
/** In units of the kernel, of which there are a hundred in a second. */
const ticksPerSecond = 100

test('an agent with a busy vault needs less than 200 MB, and hardly any processor time after it', {
  skip: process.platform === 'linux' ? false : 'reads /proc',
}, async () => {
  verifies('R255')
  const words = ['init', '--name', 'worker', '--listen', '/ip4/127.0.0.1/tcp/0']
  assert.equal((await runMyelin(words, { cwd: folder })).code, 0)
  await using agent = startMyelin(['up'], { cwd: folder })
  const [, pid = ''] = /pid=(\d+)/.exec(await agent.line(/agent-started/)) ?? []
  await using control = await connectControl(join(folder, '.myelin'))
  await control.call('vault-create', { vault: 'notes' })
  const value = 'what an agent has found out '.repeat(10)
  for (let i = 0; i < changes; i += 25)
    await Promise.all(
      Array.from({ length: 25 }, (_, at) =>
        control.call('vault-set', { vault: 'notes', key: `note/${i + at}`, value }),
      ),
    )
  const [, peakKib] = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
  assert.ok(Number(peakKib) < 200 * 1024, `${peakKib} KiB`)
  const before = ticksOf(pid)
  await sleep(idleMs)
  const share = (ticksOf(pid) - before) / ticksPerSecond / (idleMs / 1000)
  assert.ok(share < 0.05, `${share} of a core`)
})

/** The processor time of a process so far. */
function ticksOf(pid: string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return Number(fields[11]) + Number(fields[12])
}
