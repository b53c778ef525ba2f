// Plays each kind of training several times, with a worker that lies.

import { trainingKinds } from './kinds.ts'
import { trainWithLiar } from './lying-worker.ts'

interface TrainingsParts {
  readonly seed: string
  readonly trainings: number
  readonly only?: string | undefined
  find(finding: string): void
  sending(target: string): void
}

export async function play({
  seed,
  trainings,
  only = '',
  find,
  sending,
}: TrainingsParts): Promise<void> {
  for (const [name, kind] of Object.entries(trainingKinds)) {
    const target = `training ${name}`
    if (!target.includes(only)) continue
    let finished = 0
    for (let run = 0; run < trainings; run++) {
      const isFinished = await trainWithLiar(kind, {
        seed: `${seed}/${name}/${run}`,
        find: (finding) => find(`${target}: ${finding}`),
        lying: () => sending(target),
      })
      if (isFinished) finished++
    }
    console.log(`${target}: ${finished} of ${trainings} have reached their end`)
  }
}
