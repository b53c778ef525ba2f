// Runs stages one after the other, also after a failure, and makes a table of what came of them.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Stage } from './stages.ts'

export interface Outcome {
  readonly name: string
  readonly seconds: number
  readonly verdict: 'passed' | 'failed' | 'advisory'
  /** The tests that failed, or else the last lines of a stage that did. */
  readonly failures: readonly string[]
}

const lastLinesCount = 5

export async function runStages(
  stages: readonly (readonly [name: string, stage: Stage])[],
  print: (line: string) => void,
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = []
  for (const [name, stage] of stages) {
    print(`\n== ${name}: ${stage.command.join(' ')}`)
    outcomes.push(await runStage(name, stage, print))
  }
  return outcomes
}

export function tableOf(outcomes: readonly Outcome[]): string {
  const width = Math.max(...outcomes.map(({ name }) => name.length), 'stage'.length)
  const row = (name: string, time: string, result: string): string =>
    `${name.padEnd(width)}  ${time.padStart(7)}  ${result}`
  const results = { passed: 'passed', failed: 'FAILED', advisory: 'failed (advisory)' } as const
  const rows = outcomes.flatMap(({ name, seconds, verdict, failures }) => [
    row(name, `${seconds} s`, results[verdict]),
    ...failures.map((failure) => row('', '', `  ${failure}`)),
  ])
  return [row('stage', 'time', 'result'), ...rows].join('\n')
}

async function runStage(
  name: string,
  { command: [program, ...words], environment, isAdvisory }: Stage,
  print: (line: string) => void,
): Promise<Outcome> {
  const beganMs = performance.now()
  const env = { ...process.env, ...environment }
  const child = spawn(program, words, { env, stdio: ['ignore', 'pipe', 'pipe'] })
  const lines: string[] = []
  const hear = (line: string): void => {
    if (line.trim() !== '') lines.push(line)
    print(line)
  }
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', hear)
  const [code] = await once(child, 'close').catch(({ message }: Error) => [
    hear(`${program} cannot be started (${message}); run: .ci/long programs`),
  ])
  const seconds = Math.round((performance.now() - beganMs) / 1000)
  if (code === 0) return { name, seconds, verdict: 'passed', failures: [] }
  const named = lines.filter((line) => /^(?:failed|must not be skipped here): /.test(line))
  const failures = named.length > 0 ? named : lines.slice(-lastLinesCount)
  return { name, seconds, verdict: isAdvisory ? 'advisory' : 'failed', failures }
}
