// The part of an ONNX graph that does what `coderOf` and `expand` do, in the same precision.

import { markersOf } from '@myelin/tables'
import type { GraphWriter } from '../../tensors/onnx-graph.ts'
import { types } from '../../tensors/onnx-message.ts'
import { coderOf } from '../cells/coder.ts'
import {
  type CategoryColumn,
  type CycleColumn,
  cycles,
  keyOf,
  type NumberColumn,
  scaledEdges,
  scaledMax,
  type TableSchema,
  wordOf,
} from '../schema.ts'

/** A column as the graph gets it, and the cells that stand for an empty one. */
interface Source {
  readonly input: string
  readonly markers: readonly (number | string)[]
}

/** Returns the inputs of the network. `names` has the input of the graph for each column. */
export function writeInputs(
  graph: GraphWriter,
  schema: TableSchema,
  names: ReadonlyMap<string, string>,
): string {
  const markers = [...markersOf(), ...markersOf(schema.rules?.missing ?? [])]
  const bins: string[] = []
  const parts = schema.inputs.flatMap((column) => {
    const source = { input: names.get(column.name)!, markers }
    if (column.kind === 'category') return writeCategory(graph, column, source)
    if (column.kind === 'cycle') return [writeCycle(graph, column, source)]
    const written = writeNumber(graph, column, source)
    if (column.edges) bins.push(writeBins(graph, scaledEdges(column), written[0]!))
    const { bound } = column
    if (bound === undefined) return written
    return written.with(
      0,
      graph.apply('Clip', [written[0]!, graph.floats(-bound), graph.floats(bound)]),
    )
  })
  return graph.apply('Concat', [...parts, ...bins], { axis: 1 })
}

function writeValues(graph: GraphWriter, { input, markers }: Source, marker?: number) {
  const values = graph.column(input)
  const isEmpty = [...markers, marker]
    .filter((one) => typeof one === 'number')
    .map((one) => graph.apply('Equal', [values, graph.constant(one)]))
    .reduce((any, isThis) => graph.apply('Or', [any, isThis]), graph.apply('IsNaN', [values]))
  return { values, isEmpty }
}

function writeNumber(graph: GraphWriter, column: NumberColumn, source: Source): string[] {
  const { mean, scale, range, isCut } = column
  const { values, isEmpty } = writeValues(graph, source, column.marker)
  const centred = graph.apply('Sub', [values, graph.constant(mean)])
  const exact = graph.apply('Div', [centred, graph.constant(scale)])
  const scaled = graph.apply('Cast', [exact], { to: types.float })
  const ends = ((isCut && range) || [-Infinity, Infinity]).map((end) =>
    graph.floats(Math.max(-scaledMax, Math.min(scaledMax, (end - mean) / scale))),
  )
  const value = graph.apply('Where', [
    isEmpty,
    graph.floats(0),
    graph.apply('Clip', [scaled, ...ends]),
  ])
  return column.hasGaps ? [value, graph.apply('Cast', [isEmpty], { to: types.float })] : [value]
}

function writeBins(graph: GraphWriter, edges: readonly number[], value: string): string {
  const lows = edges.slice(0, -1)
  const above = graph.apply('Sub', [value, graph.floats(lows)])
  const shares = graph.apply('Div', [
    above,
    graph.floats(lows.map((low, at) => edges[at + 1]! - low)),
  ])
  return graph.apply('Sub', [
    graph.apply('Clip', [shares, graph.floats(0), graph.floats(1)]),
    graph.floats(0.5),
  ])
}

function writeCycle(graph: GraphWriter, { period, points }: CycleColumn, source: Source): string {
  const { values, isEmpty } = writeValues(graph, source)
  const { stepSeconds, steps } = cycles[period]
  const step = graph.apply('Floor', [graph.apply('Div', [values, graph.constant(stepSeconds)])])
  const turns = graph.apply('Div', [step, graph.constant(steps)])
  const share = graph.apply('Sub', [turns, graph.apply('Floor', [turns])])
  const place = graph.apply('Cast', [graph.apply('Mul', [share, graph.constant(points)])], {
    to: types.float,
  })
  const all = graph.floats(Array.from({ length: points }, (_, at) => at))
  const direct = graph.apply('Abs', [graph.apply('Sub', [place, all])])
  const distance = graph.apply('Min', [direct, graph.apply('Sub', [graph.floats(points), direct])])
  const near = graph.apply('Relu', [graph.apply('Sub', [graph.floats(1), distance])])
  return graph.apply('Where', [isEmpty, graph.floats(0), near])
}

function writeCategory(
  graph: GraphWriter,
  column: CategoryColumn,
  { input, markers }: Source,
): string[] {
  const [{ categories }, code] = [column, coderOf(column)]
  if (categories.length === 0) return []
  // Places count from 1, and 0 is any other value. A category wins over another one's spelling.
  const places = new Map([
    ...markers.map((marker) => [`${marker}`, categories.indexOf('') + 1] as const),
    ...categories.flatMap((label, at) => spellingsOf(label).map((one) => [one, at + 1] as const)),
    ...categories.flatMap(casesOf).map((one) => [one, code(one)! + 1] as const),
    ...categories.map((label, at) => [label, at + 1] as const),
  ])
  const place = graph.apply('LabelEncoder', [input], {
    keys_strings: { texts: [...places.keys()] },
    values_int64s: [...places.values()],
    default_int64: 0,
  })
  const all = graph.constant(
    categories.map((_, at) => at + 1),
    [categories.length],
  )
  const isThis = graph.apply('Equal', [graph.column(place), all])
  return [graph.apply('Cast', [isThis], { to: types.float })]
}

/** The usual letter cases of a label. ONNX has no operator that ignores case in every locale. */
function casesOf(label: string): readonly string[] {
  const lower = label.toLowerCase()
  const capitalised = [/^./u, /(?<=^|\s)./gu].map((at) =>
    lower.replace(at, (one) => one.toUpperCase()),
  )
  return [lower, label.toUpperCase(), ...capitalised].filter((one) => wordOf(one) === wordOf(label))
}

/** Truth values in any case, and whole numbers as pandas writes them in a column with empty cells. */
function spellingsOf(label: string): readonly string[] {
  const key = keyOf(label)
  if (key !== 'true' && key !== 'false') return /^-?\d+$/.test(label) ? [`${label}.0`] : []
  return [...key].reduce(
    (heads, letter) => heads.flatMap((head) => [head + letter, head + letter.toUpperCase()]),
    [''],
  )
}
