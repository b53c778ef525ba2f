// The tasks of a training on tables, and their answers. Both sides check all that they get.

import { concatBytes, hexEncode, ownVersion, utf8Decode, utf8Encode } from '@myelin/base'
import { whole } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import { tableMark } from '../../coordination/work.ts'
import type { PrivateTask, SealedShares } from '../../secure-aggregation/messages.ts'
import { classesMax, columnsMax, inputsMax, partsMax, vectorLengthMax } from '../limits.ts'
import { type Question, questionKinds, type Setup, SiteError } from '../questions.ts'
import { inputCount, outputCount, type TableSchema } from '../schema.ts'
import type { Quality, SiteReport } from '../table-report.ts'
import { fieldsOf, parseJson, readSchema, texts } from '../use/stored-schema.ts'

export const taskKinds = {
  /** The answer has the `columns` of the table. */
  columns: 'table-columns',
  setup: 'table-setup',
  /** A question without masks. */
  sum: 'table-sum',
  /** The chosen model before its last fit. The answer is a `SiteReport`, if that may leave the site. */
  measure: 'table-measure',
  /** Its body is the file of the model. */
  model: 'table-model',
} as const

/** Changes with the questions. */
export const protocolVersion = 3

/** What a site says when it registers. */
export interface Presence {
  readonly version: number
  readonly name: string
  /** Differs with each start of the site. */
  readonly run: string
}

export type Task = Omit<PrivateTask, keyof SealedShares>

export function encodeJson(value: unknown): Uint8Array {
  return utf8Encode(JSON.stringify(value))
}

export function fieldsIn(body: Uint8Array): Readonly<Record<string, unknown>> {
  return fieldsOf(parseJson(utf8Decode(body)))
}

/** Why a site cannot take part, given the protocol versions of both sides. */
export function otherVersion(site: unknown, coordinator: unknown): string {
  const [its, theirs] = [site, coordinator].map(releaseOf)
  return `has another version of Myelin (${its}) than the coordinator (${theirs}); install the same one on all machines`
}

function releaseOf(protocol: unknown): string {
  if (protocol === protocolVersion) return ownVersion()
  return `${Number(protocol) > protocolVersion ? 'later' : 'earlier'} than ${ownVersion()}`
}

export function encodeSetup(setup: Setup): Uint8Array {
  return encodeJson({ ...setup, version: protocolVersion })
}

export function digestOf(setup: Uint8Array): string {
  return hexEncode(sha256(setup))
}

/** In little-endian order. */
export function bytesOfNumbers(numbers: Float64Array): Uint8Array {
  const view = new DataView(new ArrayBuffer(8 * numbers.length))
  for (let at = 0; at < numbers.length; at += 1) view.setFloat64(8 * at, numbers[at]!, true)
  return new Uint8Array(view.buffer)
}

/** Returns undefined unless all are numbers within the range of every sum. */
export function numbersOf(bytes: Uint8Array): Float64Array | undefined {
  if (bytes.length % 8 !== 0 || bytes.length > 8 * vectorLengthMax) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const numbers = new Float64Array(bytes.length / 8)
  for (let at = 0; at < numbers.length; at += 1) {
    numbers[at] = view.getFloat64(8 * at, true)
    if (!(Math.abs(numbers[at]!) < 1e100)) return undefined
  }
  return numbers
}

/** The digest makes sure that all members of a sum have the same setup. */
export function taskOf({ numbers, ...question }: Question, setup: string): Task {
  return {
    taskId: question.kind,
    parameters: { ...question, setup },
    weights: bytesOfNumbers(numbers),
  }
}

export function questionOf({ parameters, weights }: Task, setup: string | undefined): Question {
  const { noise = 0, passes = 1, hidden = '0', part = 0, isAll = false } = parameters
  const kind = questionKinds.find((one) => one === parameters.kind)
  const numbers = numbersOf(weights)
  if (setup === undefined || parameters.setup !== setup) throw new Refusal('it has another setup')
  const isNoise = typeof noise === 'number' && noise >= 0 && noise < 1e9
  const areCounts = whole(1, 1e6).accepts(passes) && whole(0, partsMax - 1).accepts(part)
  if (
    !kind ||
    !numbers ||
    !isNoise ||
    !areCounts ||
    !/^\d{1,3}[bs]?(?:,\d{1,3}[bs]?){0,3}$/.test(`${hidden}`)
  )
    throw new Refusal('the question is malformed, or of another version of Myelin')
  return { kind, numbers, noise, passes, hidden: `${hidden}`, part, isAll: isAll === true }
}

export function setupOf(body: Uint8Array): Setup {
  const fields = fieldsIn(body)
  if (fields.version !== protocolVersion)
    throw new SiteError(`this site ${otherVersion(protocolVersion, fields.version)}`)
  const { id, seed, columns, categorical, hasBudget } = fields
  const { schema: given, parts, heldOutShare } = fieldsOf(fields.layout)
  const schema = readSchema(given)
  const isLayout =
    schema.ok &&
    isBounded(schema.value) &&
    whole(1, partsMax).accepts(parts) &&
    isShare(heldOutShare)
  const isKnown = typeof id === 'string' && whole(0, 2 ** 32).accepts(seed) && isNames(categorical)
  if (
    !isKnown ||
    !isNames(columns) ||
    columns.length < 2 ||
    (fields.layout !== undefined && !isLayout)
  )
    throw new Refusal('the setup is malformed')
  const layout = isLayout && { layout: { schema: schema.value, parts, heldOutShare } }
  const robust = fields.isRobust === true && { isRobust: true as const }
  return { id, seed, columns, categorical, hasBudget: hasBudget === true, ...robust, ...layout }
}

export function encodePresence(presence: Presence): Uint8Array {
  return concatBytes(tableMark, encodeJson({ ...presence, name: presence.name.slice(0, 64) }))
}

export function presenceOf(metadata: Uint8Array): Presence | undefined {
  const { name, run, version } = fieldsIn(metadata.subarray(tableMark.length))
  const isUsable = typeof name === 'string' && typeof run === 'string'
  return isUsable && whole(1, 2 ** 16).accepts(version)
    ? { version, name: name.slice(0, 64), run }
    : undefined
}

export function columnsOf(body: Uint8Array): readonly string[] | undefined {
  const { columns } = fieldsIn(body)
  return isNames(columns) ? columns : undefined
}

/** Keeps only figures that can be shown. */
export function siteReportOf(body: Uint8Array, name: string): SiteReport | undefined {
  const fields = fieldsIn(body)
  if (!whole(0, 2 ** 53).accepts(fields.rows)) return undefined
  const [together, alone] = [fields.together, fields.alone].map(qualityIn)
  const leftOut = whole(1, 2 ** 53).accepts(fields.leftOut) && { leftOut: fields.leftOut }
  return {
    name,
    rows: fields.rows,
    ...leftOut,
    ...(together && { together }),
    ...(alone && { alone }),
  }
}

function qualityIn(value: unknown): Quality | undefined {
  const { rows, metrics } = fieldsOf(value)
  const known = ['accuracy', 'loss', 'auc', 'r2', 'rmse', 'mae'].flatMap((name) => {
    const metric = fieldsOf(metrics)[name]
    return Number.isFinite(metric) ? [[name, metric]] : []
  })
  return whole(1, 2 ** 53).accepts(rows) ? { rows, metrics: Object.fromEntries(known) } : undefined
}

function isBounded(schema: TableSchema): boolean {
  return inputCount(schema) <= inputsMax && outputCount(schema) <= classesMax
}

function isShare(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 1
}

function isNames(value: unknown): value is readonly string[] {
  return texts.accepts(value) && value.length <= columnsMax
}
