// Shows the progress of a swarm: as a moving picture in a terminal, and otherwise with one line for
// each event. Both are made from the same state.

import { liveBlock, type OutputStream, shortenIds } from '@myelin/command'
import type { AgentId } from '@myelin/identity'
import { shortAgentId } from '@myelin/identity'
import type { RoundResult } from './events.ts'

export interface WorkerView {
  readonly label: string
  agent: string
  /** Progress of its current task, from 0 to 1. */
  progress: number
  state: 'starting' | 'idle' | 'busy' | 'gone' | 'sent away'
  task: string
}

export interface SwarmView {
  /** Reports an event that deserves a line. */
  note(text: string): void
  /** Reports that the state has changed. */
  draw(
    workers: readonly WorkerView[],
    round: { readonly current: number; readonly of: number },
    last?: RoundResult,
  ): void
  end(): void
}

/** Prints one line for each event, and nothing else. */
export function plainView(stream: OutputStream): SwarmView {
  return { note: (text) => void stream.write(`${text}\n`), draw: () => {}, end: () => {} }
}

const barCells = 24
/** Lets events scroll above a picture that is redrawn. */
export function terminalView(stream: OutputStream): SwarmView {
  const block = liveBlock(stream)
  return {
    // Events name agents, whose full ids would fill a line.
    note: (text) => block.note(shortenIds(text)),
    draw: (workers, round, last) => block.draw(picture(workers, round, last)),
    end: block.end,
  }
}

function picture(
  workers: readonly WorkerView[],
  round: { readonly current: number; readonly of: number },
  last?: RoundResult,
): string[] {
  const accuracy = last === undefined ? '' : `   accuracy ${(last.accuracy * 100).toFixed(2)} %`
  const head = `round ${round.current} of ${round.of}  ${bar(round.of === 0 ? 0 : (last?.round ?? 0) / round.of)}${accuracy}`
  return [head, ...workers.map(workerLine)]
}

function workerLine({ label, agent, progress, state, task }: WorkerView): string {
  const name = agent === '' ? '' : shortAgentId(agent as AgentId)
  const cells = state === 'busy' ? bar(progress) : ' '.repeat(barCells + 2)
  return `  ${label.padEnd(9)} ${name.padEnd(12)} ${cells} ${state === 'busy' ? task : state}`
}

function bar(share: number): string {
  const full = Math.round(Math.min(1, Math.max(0, share)) * barCells)
  return `[${'█'.repeat(full)}${'·'.repeat(barCells - full)}]`
}
