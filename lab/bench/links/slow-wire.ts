// Puts a link with a delay and a rate between the two hosts of `twoHosts`.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import type { LinkQuality } from '../lossy/carry.ts'
import type { Host, Hosts } from '../peers/host.ts'
import { LineProgram } from '../peers/line-program.ts'

export async function replaceWire(
  hosts: Hosts,
  link: LinkQuality,
  opened: AsyncDisposableStack,
): Promise<void> {
  const script = join(import.meta.dirname, 'delay.ts')
  const words = ['--conditions=@myelin/source', script, JSON.stringify(link)]
  const delay = opened.use(new LineProgram(...hosts.near.command(process.execPath, words)))
  await delay.next()
  run(hosts.near, 'ip', 'link delete wire')
  run(hosts.near, 'ip', `link set far netns ${run(hosts.far, 'ip', 'netns identify')}`)
  for (const end of ['near', 'far'] as const) {
    run(hosts[end], 'ip', `address add ${hosts[end].address}/24 dev ${end}`)
    run(hosts[end], 'ip', `link set ${end} up`)
  }
  await delay.ask('up')
}

export function run(host: Host, program: string, words: string): string {
  return execFileSync(...host.command(program, words.split(' ')), { encoding: 'utf8' }).trim()
}
