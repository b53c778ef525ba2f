import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually } from '@myelin/testkit'

/** One that has ended stays in the list until it is reaped. */
function isAtWork(pid: string): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', pid], { encoding: 'utf8' })
  return /^\s*[^Z\s]/.test(stdout)
}

test('the processes of a swarm end when the swarm is killed', async () => {
  await using swarm = startMyelin(['swarm', '--agents', '2', '--rounds', '1000'])
  const pids = () =>
    new Set(swarm.lines.flatMap((line) => /\(process (\d+)\)/.exec(line)?.[1] ?? []))
  await eventually(() => pids().size === 3, { what: 'a coordinator and two workers' })
  assert.ok([...pids()].every(isAtWork))
  swarm.kill('SIGKILL')
  await eventually(() => ![...pids()].some(isAtWork), { what: 'their end' })
})
