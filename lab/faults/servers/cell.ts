// What one cell has: a folder, agents whose health and log the judge reads, and an end.

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogFields, Logger } from '@myelin/base'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import type { TroubleName } from './row.ts'

export class Cell {
  readonly trouble: TroubleName
  readonly folder: string
  /** Warnings and errors of the log, failed calls, and what health has said, in their order. */
  readonly said = new Set<string>()
  /** Answers that were untrue. One of them fails the cell. */
  readonly untruths: string[] = []
  readonly #agents = new Set<NodeAgent>()

  constructor(trouble: TroubleName, folder: string) {
    this.trouble = trouble
    this.folder = folder
  }

  /** An agent with a home, which listens in memory. The same name gives the same agent again. */
  async agent(name: string, options: CreateAgentOptions = {}): Promise<NodeAgent> {
    const agent = await createAgent({
      name,
      home: join(this.folder, name),
      listen: [`/memory/${name}`],
      logger: this.#logger({ agent: name }),
      ...options,
    })
    this.#agents.add(agent)
    return agent
  }

  /** Closes an agent, whose health then counts no longer. */
  async close(agent: NodeAgent): Promise<void> {
    this.#agents.delete(agent)
    await agent.close({ drainMs: 0 })
  }

  /** For what Myelin says in another process. */
  hear(line: string): void {
    if (!this.said.has(line)) this.note(line)
    this.said.add(line)
  }

  /** Adds a line to the diary, which is kept if the cell fails. */
  note(line: string): void {
    const seconds = (performance.now() / 1000).toFixed(1)
    appendFileSync(join(this.folder, 'cell.log'), `${seconds} ${line}\n`)
  }

  /** Asks each agent for its health, and returns the faults. */
  async faults(): Promise<readonly string[]> {
    const reports = await Promise.all([...this.#agents].map((agent) => agent.health()))
    const lines = reports.flatMap(({ lines }) => lines).filter(({ state }) => state !== 'ok')
    for (const { says, mend = '' } of lines) this.hear(`health: ${says} ${mend}`.trim())
    return lines.filter(({ state }) => state === 'fault').map(({ says }) => says)
  }

  #logger(common: LogFields): Logger {
    return {
      child: (fields) => this.#logger({ ...common, ...fields }),
      log: (level, event, fields) => {
        if (level !== 'warn' && level !== 'error') return
        const values = Object.entries({ ...common, ...fields }).map(([key, one]) => `${key}=${one}`)
        this.hear(`log: ${event} ${values.join(' ')}`)
      },
    }
  }
}
