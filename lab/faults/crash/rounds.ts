// The driver: starts the worker, kills it with SIGKILL at a random moment of its work, and has all answers judged. The same
// folder serves all rounds, so each one also begins with what the last one left behind.

import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { CutDisk } from './power-cut.ts'
import type { CrashSubject } from './subject.ts'

/** A busy machine may take minutes to start a worker. */
const patienceMs = 600_000
const complaintLengthMax = 2000

const thoroughEvery = 50

export interface CrashOptions {
  readonly rounds: number
  /** The longest life of a worker after its first answer. */
  readonly lifeMsMax?: number
  /** The disk ends with the process: what was not synced is lost (power-cut.ts). */
  readonly isPowerCut?: boolean
  readonly onRound?: (round: number, answers: number) => void
}

export interface CrashReport {
  readonly answers: number
  /** Of the round at whose end it showed; the folder stays for whoever looks into it. */
  readonly faults: readonly string[]
  readonly folder: string
}

export async function crashRounds(
  subject: CrashSubject,
  { rounds, lifeMsMax = 400, isPowerCut = false, onRound }: CrashOptions,
): Promise<CrashReport> {
  using disk = isPowerCut ? new CutDisk() : undefined
  const folder = disk?.folder ?? (await mkdtemp(join(tmpdir(), `myelin-crash-${subject.name}-`)))
  const answers: unknown[] = []
  for (let round = 1; round <= rounds; round += 1) {
    const before = answers.length
    const end = await liveAndDie(subject.worker, folder, { lifeMsMax, answers, disk })
    disk?.restart()
    const faults =
      answers.length === before
        ? [`the worker answered nothing, and ended with ${end}`]
        : await subject.judge(folder, answers, round === rounds || round % thoroughEvery === 0)
    if (faults.length > 0) return { answers: answers.length, faults, folder }
    onRound?.(round, answers.length)
  }
  if (disk === undefined) await rm(folder, { recursive: true })
  return { answers: answers.length, faults: [], folder }
}

interface Life {
  readonly lifeMsMax: number
  /** Where what the worker says is kept. */
  readonly answers: unknown[]
  readonly disk: CutDisk | undefined
}

/** Resolves with how the worker ended, when all that it answered has been read. */
function liveAndDie(
  worker: string,
  folder: string,
  { lifeMsMax, answers, disk }: Life,
): Promise<string> {
  const child = spawn(process.execPath, ['--conditions=@myelin/source', worker, folder], {
    stdio: ['ignore', 'pipe', disk === undefined ? 'inherit' : 'pipe'],
    timeout: patienceMs,
    killSignal: 'SIGKILL',
  })
  let timer: NodeJS.Timeout | undefined
  // Of a disk that ends, a worker has much to say. It matters only if that was all.
  let complaint = ''
  child.stderr?.on('data', (chunk) => {
    complaint = `${complaint}${chunk}`.slice(0, complaintLengthMax)
  })
  const lines = createInterface({ input: child.stdout as Readable })
  lines.on('line', (line) => {
    // The last line may be cut: then nobody got that answer.
    const value = parse(line)
    if (value !== undefined) answers.push(value)
    timer ??= setTimeout(() => {
      disk?.cut(child)
      child.kill('SIGKILL')
    }, Math.random() * lifeMsMax)
  })
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    // Its last lines are read before that, and it has no file open any more.
    child.on('close', (code, signal) => {
      clearTimeout(timer)
      resolve(`${signal ?? code}${complaint === '' ? '' : `: ${complaint}`}`)
    })
  })
}

function parse(line: string): unknown {
  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}
