// A large file between two network namespaces, beside scp.

import { randomFillSync } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { Networks } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import type { Contest } from '../harness.ts'
import { Daemons, timeMs } from './daemons.ts'
import { startSshd } from './sshd.ts'

const host = '10.0.1.1'

export async function* fileContests(bytes: number): AsyncGenerator<Contest> {
  await using networks = new Networks('lan')
  await using daemons = new Daemons()
  const [ann, bob] = [
    networks.machine('ann', { lan: host }),
    networks.machine('bob', { lan: '10.0.1.2' }),
  ]
  daemons.prefixes.ann = ['ip', 'netns', 'exec', ann.namespace]
  daemons.prefixes.bob = ['ip', 'netns', 'exec', bob.namespace]
  await daemons.join(host)
  await daemons.start(daemons.myelin('ann', 'file receive in --from bob --quota 20GB'), /sharing/)
  const at = (name: string): string => join(daemons.folder, name)
  const block = Buffer.alloc(1e7)
  for (let made = 0; made < bytes; made += block.length)
    fs.appendFileSync(at('file'), randomFillSync(block))
  const send = daemons.myelin('bob', 'file send ann file')
  const ssh = await startSshd(daemons)
  const scp = [...daemons.prefixes.bob, 'scp', ...ssh, 'file', `${host}:${at('in/scp')}/`]
  /** No turn pays for the writes of the one before. */
  const clear = () => daemons.run(['sh', '-c', 'cmp file in/*/file && rm -r in/* && sync -f .'])
  const rateOf = async (command: readonly string[]): Promise<number[]> => {
    fs.mkdirSync(at('in/scp'))
    const ms = await timeMs(() => daemons.run(command))
    await clear()
    return [bytes / 1000 / ms]
  }
  const size = `${bytes / 1e9} GB`
  const idleMb = peakMb(daemons)
  yield {
    title: 'files, speed',
    metrics: [{ metric: `file of ${size}`, unit: 'MB/s', goals: [{ peer: 'scp', atLeast: 1 }] }],
    contenders: Object.entries({ myelin: send, scp }).map(([name, command]) => ({
      name,
      sample: () => rateOf(command),
    })),
  }
  const resume = async (): Promise<number[]> => {
    const sentBytes = () => Number(bob.run('cat', ['/sys/class/net/lan/statistics/tx_bytes']))
    const arrived = () =>
      fs.globSync(at('in/.myelin-partial/*/0')).map((path) => fs.statSync(path).size)
    const { child } = await daemons.start(send, /^/)
    await eventually(() => (arrived()[0] ?? 0) >= 0.9 * bytes, { withinMs: 600_000, everyMs: 5 })
    const mb = peakMb(daemons)
    for (const one of [child, daemons.agents.bob]) one?.kill('SIGKILL')
    const before = sentBytes()
    await daemons.up('bob')
    await daemons.run(send)
    await clear()
    return [(100 * (sentBytes() - before)) / bytes, idleMb, mb]
  }
  yield {
    title: 'files, resumption',
    roundsMax: 1,
    isCold: true,
    metrics: [
      {
        metric: `file of ${size}, still sent after a kill at 90 %`,
        unit: '%',
        goals: [{ atMost: 15 }],
      },
      { metric: 'peak memory of the larger agent, before the transfers', unit: 'MB' },
      { metric: 'peak memory of the larger agent, with the transfers', unit: 'MB' },
    ],
    contenders: [{ name: 'myelin', sample: resume }],
  }
}

function peakMb({ agents }: Daemons): number {
  const statuses = Object.values(agents).map(({ pid }) =>
    fs.readFileSync(`/proc/${pid}/status`, 'utf8'),
  )
  return Math.max(
    ...statuses.map((status) => Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) * 0.001024),
  )
}
