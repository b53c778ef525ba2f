// A folder with an agent, in which tests run the commands of jobs.

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { eventually } from '@myelin/testkit'
import { type RunningMyelin, runMyelin, startMyelin } from './run-myelin.ts'

/** The input is a script, so one worker serves all cases. */
export const shell = ['work', 'q', '--grace-ms', '200', '--', 'sh']

export async function folder(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-jobs-'))
  const place = { cwd, environment: { HOME: cwd, PATH: '/usr/bin:/bin' } }
  const started: RunningMyelin[] = []
  t.after(async () => {
    await Promise.all(started.map((one) => one[Symbol.asyncDispose]()))
    rmSync(cwd, { recursive: true, force: true })
  })
  const run = (...words: string[]) => runMyelin(words, place)
  await run('init', 'ann')
  writeFileSync(join(cwd, 'myelin.toml'), 'name = "ann"\nlisten = []\ndiscovery.use = ["static"]\n')
  return {
    place,
    run,
    submit: async (...words: string[]) => (await run('job', 'submit', 'q', ...words)).stdout.trim(),
    start: (...words: string[]) =>
      started[started.push(startMyelin(words, place)) - 1] as RunningMyelin,
    /** The process id that a script has written. */
    pidIn: async (name: string) => {
      const read = () =>
        existsSync(join(cwd, name)) && Number(readFileSync(join(cwd, name), 'utf8'))
      return (await eventually(read, { what: name })) as number
    },
  }
}

export function ends(pid: number): Promise<unknown> {
  const isGone = () => {
    try {
      process.kill(pid, 0)
      // In a container, nobody may collect an orphan.
      return / Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ESRCH'
    }
  }
  return eventually(isGone, { what: `the end of the process ${pid}` })
}
