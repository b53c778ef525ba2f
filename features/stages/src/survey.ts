// Finds the stages and asks them, with the control methods `services` and `request`. These also reach
// the programs that are attached to this agent.

import { utf8Encode } from '@myelin/base'
import { type CallBasics, type FeatureHost, registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { agentsMax, answerMs, stagesMax, stagesOfAgentMax } from './limits.ts'
import { type FoundStage, modelsOf, type Named, type SplitModel } from './models.ts'
import { readStageReport, readStageType } from './stage-report.ts'

export type Control = Pick<CallBasics, 'callMethod'>

/** An agent or one of its stages, with the code of the error. */
export type Unanswered = (Named | FoundStage) & { readonly reason: string }

export interface Search {
  readonly stages: readonly FoundStage[]
  readonly unanswered: readonly Unanswered[]
  /** Whether there may be stages that are not listed at all. */
  readonly isPartial: boolean
}

export interface StageList extends Omit<Search, 'stages'> {
  readonly models: readonly SplitModel[]
}

interface Services {
  readonly agents: readonly (Named & { readonly types: readonly string[] })[]
  readonly unanswered: readonly Unanswered[]
  readonly isPartial?: true
}

const question = utf8Encode('{}')

export class Survey {
  readonly #host: Pick<FeatureHost, 'fabric'>
  /** A request registers its type for good, and peers choose these names. */
  #registered = 0

  constructor(host: Pick<FeatureHost, 'fabric'>) {
    this.#host = host
  }

  /** Asks agents for their message types, and no stage. With `agents`, it asks only those. */
  async search(control: Control, agents?: readonly AgentId[]): Promise<Search> {
    const services = (await control.callMethod(
      'services',
      agents ? { agents: agents.slice(0, agentsMax) } : {},
    )) as Services
    const byAgent = services.agents.map(({ agent, name, types }) =>
      types.flatMap((type) => readStageType(type) ?? []).map((one) => ({ agent, name, ...one })),
    )
    const stages = byAgent.flatMap((own) => own.slice(0, stagesOfAgentMax)).slice(0, stagesMax)
    return {
      stages,
      unanswered: services.unanswered.map(({ agent, name, reason }) => ({ agent, name, reason })),
      isPartial: services.isPartial === true || stages.length < byAgent.flat().length,
    }
  }

  /** A stage that does not answer, or whose answer is invalid, does not count for its layers. */
  async ask(control: Control, { stages, unanswered, isPartial }: Search): Promise<StageList> {
    const answers = await Promise.all(stages.map((stage) => this.#askOne(control, stage)))
    return {
      models: modelsOf(answers.filter((one) => 'model' in one)),
      unanswered: [...answers.filter((one) => 'reason' in one), ...unanswered],
      isPartial,
    }
  }

  async #askOne(control: Control, stage: FoundStage) {
    const { agent: to, type } = stage
    if (this.#host.fabric.types.get(type) === undefined) {
      if (this.#registered >= stagesMax) return { ...stage, reason: 'NOT_ASKED' }
      this.#registered += 1
      registerBytes(this.#host.fabric, type)
    }
    try {
      const request = { to, type, payload: question, timeoutMs: answerMs }
      const { payload } = (await control.callMethod('request', request)) as { payload: Uint8Array }
      const report = readStageReport(payload, stage)
      return report ? { ...stage, ...report } : { ...stage, reason: 'INVALID_ANSWER' }
    } catch (error) {
      return { ...stage, reason: String(Object(error).code ?? 'INTERNAL') }
    }
  }
}
