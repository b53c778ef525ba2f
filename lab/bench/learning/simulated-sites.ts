// A training whose sites are all simulated on one machine, beside Flower's simulation runtime. The programs are in
// `simulation/`. Every process counts, the coordinator too, and each result is compared with FedAvg computed without
// any framework.

import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { BenchOptions, Contender, Contest } from '../harness.ts'
import { hasModule } from '../reach/programs.ts'
import { hasNamespaces, namespaces, trainingEnvironment } from './training-environment.ts'

const trainingMsMax = 900_000
const flower = 'Flower, simulation runtime'

export function simulatedSites({
  hasFlower,
  isQuick,
  note,
}: BenchOptions & { readonly hasFlower: boolean }): Contest[] {
  if (!hasNamespaces()) {
    note?.('simulated sites are left out, since they need "unshare" and "ip" of Linux')
    return []
  }
  const [sites, rounds] = isQuick ? [5, 1] : [100, 5]
  const hasPeer = hasFlower && !isQuick && hasModule('ray')
  if (hasFlower && !isQuick && !hasPeer)
    note?.('the simulation of Flower needs "pip install flwr[simulation]"')
  const contender = (name: string, program: string): Contender => ({
    name,
    sample: () => costsOf(program, sites, rounds),
  })
  const title = `${sites} simulated sites`
  const contest: Contest = {
    title,
    metrics: [
      {
        metric: `${title}: peak memory of all processes`,
        unit: 'MB',
        goals: [{ peer: flower, atMost: 1 }],
      },
      { metric: `${title}: processor time of the start and ${rounds} rounds`, unit: 's' },
      { metric: `${title}: duration of the start and ${rounds} rounds`, unit: 's' },
    ],
    contenders: [contender('myelin', 'myelin'), ...(hasPeer ? [contender(flower, 'flower')] : [])],
    roundsMax: 3,
    isCold: true,
  }
  return [contest]
}

async function costsOf(program: string, sites: number, rounds: number): Promise<number[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-'))
  const environment = await trainingEnvironment(folder.path)
  const reused = ['whole', 'large'].map((name) => join(import.meta.dirname, name))
  const words = [...namespaces, 'python3', join(import.meta.dirname, 'simulation/main.py'), program]
  const { stdout } = await promisify(execFile)('unshare', words, {
    timeout: trainingMsMax,
    killSignal: 'SIGKILL',
    maxBuffer: 1 << 26,
    env: {
      ...environment,
      PYTHONPATH: [environment.PYTHONPATH, ...reused].join(delimiter),
      TMPDIR: folder.path,
      BENCH_SITES: `${sites}`,
      BENCH_ROUNDS: `${rounds}`,
      BENCH_FOLDER: folder.path,
    },
  })
  return JSON.parse(stdout)
}
