// A folder of many small files, beside `rsync -a --fsync` over ssh, on loopback and on the far link.

import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { links } from '@myelin/fixtures/transfers/links'
import { twoHosts } from '../agents/two-namespaces.ts'
import type { Contest } from '../harness.ts'
import { replaceWire } from '../links/slow-wire.ts'
import { Daemons, timeMs } from './daemons.ts'
import { startSshd } from './sshd.ts'

const filesPerFolder = 20
const { kbit, tripMs, queueMs } = links.far
const farLink = { bytesPerMs: kbit / 8, delayMs: tripMs / 2, queueMs, loss: 0 }

export async function* smallFileContests(isQuick: boolean, only: string): AsyncGenerator<Contest> {
  const count = isQuick ? 1000 : 10_000
  for (const place of ['loopback', 'far link']) {
    const title = `project, ${place}`
    if (!title.includes(only)) continue
    await using opened = new AsyncDisposableStack()
    const hosts = opened.use(await twoHosts())
    const isFar = place !== 'loopback'
    if (isFar) await replaceWire(hosts, farLink, opened)
    const daemons = opened.use(new Daemons())
    daemons.prefixes.ann = hosts.far.command('env', []).flat()
    daemons.prefixes.bob = (isFar ? hosts.near : hosts.far).command('env', []).flat()
    const metric = `${count.toLocaleString('en')} small files, ${place}`
    yield {
      title,
      metrics: [{ metric, unit: 's', goals: [{ peer: 'rsync --fsync', atMost: 1 }] }],
      contenders: await contendersOf(daemons, isFar ? hosts.far.address : '127.0.0.1', count),
    }
  }
}

async function contendersOf(
  daemons: Daemons,
  host: string,
  count: number,
): Promise<Contest['contenders']> {
  await daemons.join(host)
  await daemons.start(daemons.myelin('ann', 'file receive in --from bob --quota 20GB'), /sharing/)
  writeProject(join(daemons.folder, 'project'), count)
  const ssh = ['ssh', ...(await startSshd(daemons))].join(' ')
  const to = `${host}:${daemons.folder}/in/rsync/`
  const commands = {
    myelin: daemons.myelin('bob', 'file send ann project'),
    'rsync --fsync': [...daemons.prefixes.bob, 'rsync', '-a', '--fsync', '-e', ssh, 'project', to],
  }
  await daemons.run(['sync', '-f', '.'])
  return Object.entries(commands).map(([name, command]) => ({
    name,
    async sample(): Promise<number[]> {
      const ms = await timeMs(() => daemons.run(command))
      // No turn pays for the writes of the one before.
      await daemons.run(['sh', '-c', 'diff -rq project in/*/project && rm -r in/* && sync -f .'])
      return [ms / 1000]
    },
  }))
}

/** Texts of 64 bytes to 8 KiB, since texts cost the search for secrets most. */
function writeProject(top: string, count: number): void {
  for (let number = 0; number < count; number += 1) {
    const folder = join(top, `${Math.floor(number / filesPerFolder)}`)
    const lines = Array.from({ length: 1 + (number % 128) }, (_, line) =>
      hash('sha256', `${number} ${line}`).slice(1),
    )
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, `${number}.txt`), `${lines.join('\n')}\n`)
  }
}
