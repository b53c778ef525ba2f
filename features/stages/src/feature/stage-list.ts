// myelin stage list: who serves which layers of which language model.

import { agentOptions, defineCommand, type Output, printable } from '@myelin/command'
import { coverageText, type Named, type SplitModel } from '../models.ts'
import { layersText } from '../stage-report.ts'
import type { Unanswered } from '../survey.ts'
import type { StageMethods } from './control.ts'

export const stageList = defineCommand({
  name: 'stage list',
  summary: 'List who serves which layers of language models, and which layers are missing.',
  details: [
    'It shows the stages that this agent may call, its own included. Their figures are their own claims. The load and the tokens a second cover the last ten seconds.',
    'With --json, the result has models (model, configuration, layerCount, missingLayers, stages), unanswered and isPartial. A stage has agent, name, first, last, origin, weights, dtype, device, sessions, memoryBytes, memoryBytesMax, load, tokensPerSecond and tokens.',
  ],
  options: agentOptions,
  examples: ['myelin stage list'],
  run: async ({ host, options, output, signal }) => {
    await using agent = await host.openAgent<StageMethods>({ ...options, callsPeer: true })
    const asking = agent.call('stage-list', {}, signal)
    const list = await output.waiting(asking, 'asking the peers')
    output.result(list, () =>
      list.models.length === 0
        ? ['no stage has answered; start one with "myelin stage serve"']
        : list.models.flatMap((model) => ['', ...modelLines(model, output)]).slice(1),
    )
    if (output.isJson) return 0
    for (const one of list.unanswered) output.note(unansweredLine(one))
    if (list.isPartial) output.note('there may be further stages')
    return 0
  },
})

function modelLines(model: SplitModel, output: Output): string[] {
  const megabytes = (bytes: number) => Math.round(bytes / 1e6)
  const rows = model.stages.map((stage) => [
    layersText(stage),
    nameOf(stage),
    printable(`${stage.dtype} on ${stage.device}`),
    stage.weights.slice(0, 8),
    `${Math.round(stage.load * 100)} %`,
    stage.tokensPerSecond.toFixed(1),
    `${stage.sessions}`,
    `${megabytes(stage.memoryBytes)} of ${megabytes(stage.memoryBytesMax)} MB`,
  ])
  const head = ['LAYERS', 'AGENT', 'RUNS AS', 'WEIGHTS', 'LOAD', 'TOKENS/S', 'CACHES', 'MEMORY']
  return [`${printable(model.model)}: ${coverageText(model)}`, ...output.table([head, ...rows])]
}

function unansweredLine(one: Unanswered): string {
  const what =
    'type' in one ? `the stage of ${nameOf(one)} with layers ${layersText(one)}` : nameOf(one)
  return `no report from ${what} (${printable(one.reason)})`
}

function nameOf({ agent, name }: Named): string {
  return printable(name || agent)
}
