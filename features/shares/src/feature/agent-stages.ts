// The stages of one agent: stored ones, and those of running commands. Peers call a stage with message
// types of its own, so it has no connections as the other shares do.

import { resolve } from 'node:path'
import { commandVariable } from '@myelin/command/python'
import type { Carried } from '@myelin/command/surroundings'
import { doorPath } from '@myelin/door/socket'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { inputError } from '../errors.ts'
import { sharesMax } from '../limits.ts'
import { everyRole, stageType } from '../names.ts'
import { ownerKey } from '../stage/chat-keys.ts'
import type { Served, StageProgram } from '../stage/stage-process.ts'
import { type StageEvent, StageRun } from '../stage/stage-run.ts'
import { TokenUsage, type Used } from '../stage/token-usage.ts'
import type { SharesHost } from './host.ts'

export interface StageTerms extends StageProgram, Omit<Carried, 'authorities'> {
  readonly name: string
  readonly peers: readonly string[]
  readonly roles: readonly string[]
}

export interface Stage extends AsyncDisposable {
  /** `stage/NAME`. */
  readonly title: string
  readonly target: string
  readonly peers: readonly AgentId[]
  readonly roles: readonly string[]
  readonly isStored: boolean
  readonly run: StageRun
}

export interface ChatModel {
  readonly model: string
  readonly url: string
  /** That of the user `owner`. */
  key(): Promise<string>
}

export interface StageStart {
  readonly isStored: boolean
  /** For an agent that has no door: the words that start `myelin`, with which Python gets an agent in memory. */
  readonly ownCommand?: readonly string[] | undefined
  tell(event: StageEvent): void
}

export class Stages {
  readonly usage: TokenUsage
  readonly #host: SharesHost
  readonly #stages = new Map<string, Stage>()

  constructor(host: SharesHost) {
    this.#host = host
    this.usage = new TokenUsage(host)
  }

  /** Returns before the stage serves. Disposing of the result ends its process. */
  start(terms: StageTerms, { isStored, ownCommand, tell }: StageStart): Stage {
    const { home, fabric, clock } = this.#host
    const title = `stage/${terms.name}`
    const other = this.#stages.get(title)
    const stop = other?.isStored ? `run "myelin share remove ${title}"` : 'stop that command'
    if (other) throw inputError(`${title} is served already; ${stop}, or name this one with --as`)
    if (this.#stages.size >= sharesMax)
      throw inputError(`an agent can have at most ${sharesMax} stages`)
    if (home.path === undefined) throw inputError('an agent without a home starts no stages')
    requireStageRoles(terms.roles)
    const launch = {
      ...terms,
      folder: resolve(home.path),
      door: ownCommand ? undefined : doorPath(home.path),
      environment: {
        ...terms.environment,
        ...(ownCommand && { MYELIN_COMMAND: commandVariable(ownCommand) }),
      },
      owners: terms.roles.includes(everyRole) ? undefined : [fabric.id, ...terms.peers],
    }
    const used = (one: Used) => this.usage.add(one)
    const stage: Stage = {
      title,
      get target() {
        return stageTarget(terms, stage.run.served)
      },
      peers: terms.peers as AgentId[],
      roles: terms.roles,
      isStored,
      run: new StageRun(launch, clock, { tell, used }),
      [Symbol.asyncDispose]: async () => {
        if (this.#stages.get(title) === stage) this.#stages.delete(title)
        await stage.run.stop()
      },
    }
    this.#stages.set(title, stage)
    return stage
  }

  /** Returns a warning for each named peer that its roles keep out. */
  warningsFor({ peers }: StageTerms): string[] {
    return (peers as AgentId[]).flatMap((peer) => {
      if (this.#host.judge.gateOf(peer)?.maySend(stageType) !== false) return []
      return `the roles of ${peer} may not permit it to call a stage; see docs/guides/split-models.md#permissions`
    })
  }

  list(): readonly Stage[] {
    return [...this.#stages.values()]
  }

  /** The models of the chat servers that run. */
  chatModels(): ChatModel[] {
    const key = () => ownerKey(this.#host.home.path ?? '')
    return this.list().flatMap(({ run: { state, served } }) => {
      const { url = '', models = [] } = state === 'running' ? served : {}
      return models.map((model) => ({ model, url, key }))
    })
  }

  /** The report on stored shares says why a stored stage does not run. */
  troubles(): HealthLine[] {
    const faults = this.list()
      .filter(({ isStored, run }) => !isStored && run.state === 'waiting')
      .map(
        ({ title, run }): HealthLine => ({
          check: 'stages',
          state: 'fault',
          says: `${title} does not run: ${run.problem}`,
          mend: 'read the output of the command that serves it',
        }),
      )
    const warnings = this.list()
      .filter(({ run }) => run.state === 'running' && run.warning !== '')
      .map(
        ({ title, run }): HealthLine => ({
          check: 'stages',
          state: 'warning',
          says: `${title}: ${run.warning}`,
          mend: 'myelin stage list',
        }),
      )
    return [...faults, ...warnings]
  }

  async close(): Promise<void> {
    await Promise.all(this.list().map((stage) => stage[Symbol.asyncDispose]()))
    await this.usage.close()
  }
}

/** What is served, for people. */
export function stageTarget({ layers, model, chat }: StageProgram, served: Served = {}): string {
  const { first, last } = layers ?? served
  const parts = [
    ...(chat ? [`the chat API${served.url ? ` at ${served.url}` : ''}`] : []),
    ...(chat?.hasNoLayers ? [] : [first === undefined ? 'layers' : `layers ${first}-${last}`]),
  ]
  return `${parts.join(' and ')} of ${model}`
}

export function requireStageRoles(roles: readonly string[]): void {
  if (roles.some((role) => role !== everyRole))
    throw inputError(
      `a stage takes only the role '${everyRole}', which stands for all that the policy permits`,
    )
}
