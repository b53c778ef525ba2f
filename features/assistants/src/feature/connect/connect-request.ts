// What the user wants of "myelin connect", and the questions by which it finds out the rest.

import { createInterface, type Interface } from 'node:readline'
import type { CommandContext, Output } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import type { HostReach } from '../client/host-network.ts'
import type { TeamStep } from './team-step.ts'

export interface ConnectRequest
  extends Pick<CommandContext<AssistantsCommandHost>, 'host' | 'output' | 'environment'> {
  /** Empty for all that are installed. */
  readonly names: readonly string[]
  readonly how: 'ask' | 'change' | 'show'
  /** The key of another mesh. */
  readonly key: string | undefined
  /** Undefined unless an option says it. */
  readonly reach: HostReach | undefined
  /** Undefined unless an option leads to other machines or colleagues. */
  readonly team?: TeamStep | undefined
}

/** Questions at the terminal. They share one reader, so that an answer typed ahead is not lost. */
export class Questions implements Disposable {
  readonly canAsk: boolean
  #reader: Interface | undefined
  #lines: AsyncIterator<string, undefined> | undefined

  constructor(output: Output) {
    this.canAsk = output.isTerminal && process.stdin.isTTY === true
  }

  /** An empty answer means `isUsual`, and the end of the input means no. */
  async isAgreed(question: string, isUsual = false): Promise<boolean> {
    // The terminal itself edits the line, and turns Ctrl+C into a signal.
    this.#reader ??= createInterface({ input: process.stdin, terminal: false })
    this.#lines ??= this.#reader[Symbol.asyncIterator]()
    process.stderr.write(`${question} ${isUsual ? '[Y/n]' : '[y/N]'} `)
    const answer = (await this.#lines.next()).value?.trim()
    return answer === '' ? isUsual : /^y(?:es)?$/i.test(answer ?? '')
  }

  [Symbol.dispose](): void {
    this.#reader?.close()
  }
}

/** Whether the changes that were shown may be made. */
export async function mayChange(
  { how, output }: ConnectRequest,
  questions: Questions,
  question: string,
): Promise<boolean> {
  if (how !== 'ask') return how === 'change'
  const isAgreed = questions.canAsk && (await questions.isAgreed(question))
  const advice = '; add --yes to make these changes, or --dry-run to see each line'
  if (!isAgreed) output.note(`nothing was changed${questions.canAsk ? '' : advice}`)
  return isAgreed
}
