// Lets peers, programs, models and HTTP clients misbehave towards an agent (lab/fuzz/misbehaviour). The scenes
// run in a worker, and this thread notices if it stands still. Exits with 1 when something was found.
//
//   npm run lab -- misbehave --inputs 1000000
//     --seed N       by default a fresh one, which is printed. It fixes the choices, but not keys and times
//     --only TEXT    only the targets whose names contain this, such as "message vault" or "tool"
//     --trainings N  trainings of each kind with a lying worker; by default one for 20,000 inputs

import { randomInt } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { patientMs } from '@myelin/testkit'

interface Orders {
  readonly seed: string
  readonly acts: readonly number[]
  /** How often each kind of training runs, in a scene without acts. */
  readonly trainings: number
  readonly only: string | undefined
  readonly folder: string
  /** Counts the turns of the worker's timers. */
  readonly beats: Int32Array
}

type News = { readonly finding: string } | { readonly sent: Readonly<Record<string, number>> }

const inputsOfAct = 10_000
/** A new scene has liars whose lies have not yet cost them their place. */
const actsOfScene = 2
const inputsPerTraining = 20_000
const stuckMs = patientMs(15_000)

if (isMainThread) await main()
else await work(workerData as Orders)

async function main(): Promise<void> {
  const text = { type: 'string' } as const
  const { values } = parseArgs({
    options: { inputs: text, seed: text, only: text, trainings: text },
  })
  const inputs = Number(values.inputs ?? 100_000)
  const trainings = Number(values.trainings ?? Math.floor(inputs / inputsPerTraining))
  if (![inputs, trainings].every((count) => Number.isSafeInteger(count) && count >= 0))
    throw new Error('--inputs and --trainings take whole numbers')
  const seed = values.seed ?? randomInt(2 ** 32)
  console.log(`${inputs} inputs, seed ${seed}`)
  const actCount = values.only?.startsWith('training') ? 0 : Math.ceil(inputs / inputsOfAct)
  const acts = Array.from({ length: actCount }, (_, act) =>
    Math.min(inputsOfAct, inputs - act * inputsOfAct),
  )
  const findings = new Set<string>()
  const sent = new Map<string, number>()
  const beganMs = performance.now()
  const sceneCount = Math.ceil(actCount / actsOfScene) + Math.sign(trainings)
  for (let scene = 0; scene < sceneCount; scene++) {
    const orders = {
      seed: `${seed}/${scene}`,
      acts: acts.splice(0, actsOfScene),
      trainings,
      only: values.only,
    }
    await watch(orders, (news) => {
      if ('sent' in news)
        for (const [name, count] of Object.entries(news.sent))
          sent.set(name, (sent.get(name) ?? 0) + count)
      else if (!findings.has(news.finding)) console.log(`found in scene ${scene}: ${news.finding}`)
      if ('finding' in news) findings.add(news.finding)
    })
  }
  const total = [...sent.values()].reduce((sum, count) => sum + count, 0)
  const seconds = Math.round((performance.now() - beganMs) / 1000)
  console.log(`${total} inputs to ${sent.size} targets in ${seconds} s`)
  console.log(findings.size === 0 ? 'nothing found' : `${findings.size} findings`)
  process.exitCode = findings.size === 0 ? 0 : 1
}

async function watch(given: Omit<Orders, 'folder' | 'beats'>, hear: (news: News) => void) {
  const beats = new Int32Array(new SharedArrayBuffer(4))
  const folder = mkdtempSync(join(tmpdir(), 'lies-'))
  const worker = new Worker(import.meta.filename, {
    workerData: { ...given, beats, folder },
    // That of a main thread. A worker has four times as much.
    resourceLimits: { stackSizeMb: 1 },
  })
  let last = -1
  const timer = setInterval(() => {
    if (Atomics.load(beats, 0) === last) {
      hear({ finding: 'the process stands still: no timer fires' })
      void worker.terminate()
    }
    last = Atomics.load(beats, 0)
  }, stuckMs)
  worker.on('message', hear).on('error', (error) => hear({ finding: String(error) }))
  await new Promise((resolve) => worker.once('exit', resolve))
  clearInterval(timer)
  rmSync(folder, { recursive: true, force: true })
}

async function work({ beats, ...orders }: Orders): Promise<void> {
  const tell = (news: News) => parentPort?.postMessage(news)
  const find = (finding: string) => tell({ finding })
  const where = (error: unknown) =>
    String((error as Error)?.stack ?? error)
      .split('\n')
      .slice(0, 5)
      .join('\n')
  process.on('uncaughtException', (error) => find(`the process would have ended: ${where(error)}`))
  setInterval(() => Atomics.add(beats, 0, 1), 200)
  const { play } = await (orders.acts.length > 0
    ? import('./play.ts')
    : import('./trainings/play.ts'))
  const sent: Record<string, number> = {}
  const sending = (target: string) => {
    sent[target] = (sent[target] ?? 0) + 1
  }
  await play({ ...orders, find, sending }).catch((error) =>
    find(`the scene broke off: ${where(error)}`),
  )
  tell({ sent })
  process.exit()
}
