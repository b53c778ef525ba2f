// The page of the view "Stages": a table for each model, and who has not answered. Pure.

import { pageOfList, type ViewBlock, type ViewPage, type ViewRequest } from '@myelin/feature'
import { coverageText, type SplitModel } from '../models.ts'
import { layersText } from '../stage-report.ts'
import type { StageList } from '../survey.ts'

const reasonWords: ReadonlyMap<string, string> = new Map([
  ['BASE_DEADLINE', 'It has not answered in time.'],
  ['FABRIC_FORBIDDEN', 'The role of this agent there does not allow the question.'],
  ['FABRIC_UNREACHABLE', 'It cannot be reached.'],
  ['FABRIC_NO_HANDLER', 'It does not serve this stage any more.'],
  ['INVALID_ANSWER', 'Its answer cannot be read.'],
  ['NOT_ASKED', 'It was not asked, because there are too many stages.'],
])

export function stagesPage(list: StageList, request: ViewRequest): ViewPage {
  const { models, unanswered, isPartial } = list
  const whole = models.filter(({ missingLayers }) => missingLayers.length === 0).length
  const found =
    models.length === 0
      ? 'No stage has answered. Start one with "myelin stage serve".'
      : `Models with all their layers: ${whole} of ${models.length}. The stages report their own figures.`
  return {
    title: 'Stages',
    summary: isPartial ? `${found} There may be further stages.` : found,
    blocks: [
      ...models.map((model, at) => modelBlock(model, at, request)),
      ...(unanswered.length > 0 ? [unansweredBlock(list, request)] : []),
    ],
  }
}

function modelBlock(model: SplitModel, at: number, { nameOf }: ViewRequest): ViewBlock {
  const isWhole = model.missingLayers.length === 0
  return {
    id: `model-${at}`,
    title: model.model,
    kind: 'table',
    columns: [
      'Layers',
      'Machine',
      'Runs as',
      'Weights',
      'Load',
      'Tokens a second',
      'Caches',
      'Memory',
    ],
    rows: model.stages.map((stage) => ({
      key: `${stage.agent} ${stage.type}`,
      cells: [
        layersText(stage),
        nameOf(stage.agent),
        `${stage.dtype} on ${stage.device}`,
        { text: stage.weights.slice(0, 8), isCode: true },
        `${Math.round(stage.load * 100)} %`,
        stage.tokensPerSecond.toFixed(1),
        stage.sessions,
        [{ bytes: stage.memoryBytes }, ' of ', { bytes: stage.memoryBytesMax }],
      ],
    })),
    note: { text: coverageText(model), tone: isWhole ? 'good' : 'bad' },
  }
}

function unansweredBlock({ unanswered }: StageList, request: ViewRequest): ViewBlock {
  const { items, links } = pageOfList(unanswered, request)
  return {
    id: 'unanswered',
    title: 'No report',
    kind: 'table',
    columns: ['Machine', 'Layers', 'Reason'],
    rows: items.map((one) => ({
      key: 'type' in one ? `${one.agent} ${one.type}` : one.agent,
      cells: [
        request.nameOf(one.agent),
        'type' in one ? layersText(one) : 'unknown',
        reasonText(one.reason),
      ],
    })),
    ...links,
  }
}

/** A reason is the code of an error, whose first word names its package. */
function reasonText(code: string): string {
  const words = code
    .replace(/^[A-Z]+_/, '')
    .replaceAll('_', ' ')
    .toLowerCase()
  return reasonWords.get(code) ?? `The question has failed: ${words}.`
}
