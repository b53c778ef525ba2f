// The message type of a stage, and what the stage says about itself. Both are claims of its agent. Pure.

import { parseBoundedJson, utf8Decode } from '@myelin/base'
import {
  between,
  count,
  custom,
  either,
  fraction,
  invalidField,
  isRecord,
  matching,
  type RecordOf,
  text,
  whole,
} from '@myelin/base/check'
import { layersMax, nameBytesMax, reportBytesMax } from './limits.ts'

/** Both ends are included. */
export interface Layers {
  readonly first: number
  readonly last: number
}

export interface StageType extends Layers {
  readonly type: string
  /** A digest that is equal for the stages of one model configuration. */
  readonly configuration: string
}

const typeForm = /^module-forward-layers-([\da-f]{8})-(\d{1,5})-(\d{1,5})$/

const reportFields = {
  model: text(nameBytesMax),
  /** `NAME@COMMIT` on Hugging Face, or null for a folder. */
  origin: either(
    text(2 * nameBytesMax),
    custom<null>('null', (value) => value === null),
  ),
  weights: matching(/^[\da-f]{1,64}$/),
  first: count,
  last: count,
  layerCount: whole(1, layersMax),
  dtype: text(nameBytesMax),
  device: text(nameBytesMax),
  sessions: count,
  memoryBytes: count,
  memoryBytesMax: count,
  load: fraction,
  tokensPerSecond: between(0, Number.MAX_SAFE_INTEGER),
  tokens: count,
}
export type StageReport = RecordOf<typeof reportFields>

/** Returns undefined for any other message type. */
export function readStageType(type: string): StageType | undefined {
  const [, configuration, from, to] = typeForm.exec(type) ?? []
  const [first, last] = [Number(from), Number(to)]
  return configuration && first <= last ? { type, configuration, first, last } : undefined
}

/** Returns undefined unless the answer is whole, and fits the layers of its type. */
export function readStageReport(answer: Uint8Array, layers: Layers): StageReport | undefined {
  if (answer.length > reportBytesMax) return undefined
  const parsed = parseBoundedJson(utf8Decode(answer) ?? '')
  const claimed = parsed.ok && parsed.value
  if (!isRecord(claimed) || invalidField(reportFields, claimed) !== undefined) return undefined
  const known = Object.keys(reportFields).map((name) => [name, claimed[name]])
  const report = Object.fromEntries(known) as StageReport
  const fits = report.first === layers.first && report.last === layers.last
  return fits && report.last < report.layerCount ? report : undefined
}

export function layersText({ first, last }: Layers): string {
  return first === last ? `${first}` : `${first}-${last}`
}
