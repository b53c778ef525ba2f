// One training from its first process to its weights, with the same Python code for data and model in every
// contender. The programs are in `whole/`; each result is compared with FedAvg computed without any framework.

import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Contender, Contest } from '../harness.ts'
import { trainingEnvironment } from './training-environment.ts'

const trainingMsMax = 900_000
const runtime = 'Flower, deployment runtime'

/** Without `hasFlower`, or with `isQuick`, the slow runtime of Flower is left out. */
export function wholeTraining(hasFlower: boolean, isQuick: boolean): Contest {
  const rounds = isQuick ? 1 : 10
  const contender = (name: string, program: string): Contender => ({
    name,
    sample: async () => [(60 * rounds) / (await secondsOf(program, rounds))],
  })
  const peers = [
    contender(runtime, 'flower'),
    contender('Flower, deprecated start_server', 'flower_legacy'),
  ]
  return {
    title: 'whole training',
    metrics: [
      {
        metric: `whole training of ${rounds} rounds, with the start of its processes`,
        unit: 'rounds/min',
        goals: [{ peer: runtime, atLeast: 2 }],
      },
    ],
    contenders: [contender('myelin', 'myelin'), ...(hasFlower && !isQuick ? peers : [])],
    roundsMax: 3,
    isCold: true,
  }
}

async function secondsOf(program: string, rounds: number): Promise<number> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-training-'))
  const words = [join(import.meta.dirname, 'whole/main.py'), program, `${rounds}`, folder.path]
  const { stdout } = await promisify(execFile)('python3', words, {
    timeout: trainingMsMax,
    maxBuffer: 1 << 26,
    env: await trainingEnvironment(folder.path),
  })
  return Number(stdout)
}
