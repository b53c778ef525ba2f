// What some processes use for each token. The program has to run in a network of its own, so that the bytes of the loopback
// are theirs.

import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

export interface PerToken {
  readonly ms: number
  readonly processorMs: number
  readonly bytes: number
}

export const question = 'Tell me a long story about a fox.'
const ticksPerSecond = 100

/** `generate` returns the number of tokens. */
export async function perToken(
  pids: readonly number[],
  generate: () => Promise<number>,
): Promise<PerToken> {
  const used = () => pids.reduce((sum, pid) => sum + processorMs(pid), 0)
  const [beforeMs, beforeBytes, beganMs] = [used(), loopbackBytes(), performance.now()]
  const count = await generate()
  const [ms, bytes] = [performance.now() - beganMs, loopbackBytes() - beforeBytes]
  return { ms: ms / count, processorMs: (used() - beforeMs) / count, bytes: bytes / count }
}

/** Of a process and all below it, so with its agent. */
function processorMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  const own = (1000 * (Number(fields[11]) + Number(fields[12]))) / ticksPerSecond
  const { stdout } = spawnSync('pgrep', ['-P', `${pid}`], { encoding: 'utf8' })
  return (stdout.match(/\d+/g) ?? []).reduce((sum, child) => sum + processorMs(Number(child)), own)
}

function loopbackBytes(): number {
  return Number(/lo:\s*(\d+)/.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1])
}
