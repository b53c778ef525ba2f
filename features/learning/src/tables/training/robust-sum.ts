// Estimates the sum of honest answers from those of all sites, of which up to a third may lie. Gradients are combined by
// the rule of the training. In the survey, each figure of a site is limited to the range of those of the others.

import { combineRobustly, type RobustRule } from '../../robust/rules.ts'
import { liarsAmong, winsorisedSum } from '../../rounds/average.ts'
import { classesMax } from '../limits.ts'
import type { Question, Sum } from '../questions.ts'
import { noForms } from '../survey/column-profile.ts'
import { endless } from '../survey/distributions.ts'
import { readUnion, writeUnion } from '../survey/label-union.ts'
import { viewLength } from '../survey/view-questions.ts'

type Answers = readonly Float64Array[]

const formsLength = Object.keys(noForms()).length
/** Each cell has one of the first forms. */
const cellForms = 7

export function robustSum(
  ask: (question: Question, length: number) => Promise<Answers>,
  rule: RobustRule,
): Sum {
  const sumOfShares = shareSums()
  return async (question, length) => {
    const { kind, numbers } = question
    const each = (figure: (at: number) => number) =>
      Float64Array.from({ length }, (_, at) => figure(at))
    const viewAt = (from: number) => numbers.subarray(from, from + viewLength).join()
    if (kind === 'ranks') {
      const step = viewLength + 1
      const ends = numbers.map((number, at) => (at % step === viewLength ? endless : number))
      const both = await ask(
        { kind, numbers: Float64Array.from([...numbers, ...ends]) },
        2 * length,
      )
      return each((at) =>
        Math.round(sumOfShares(viewAt(step * at), both, at, (one) => one[length + at]!)),
      )
    }
    const answers = await ask(question, length)
    const column = (at: number) => answers.map((one) => one[at]!)
    switch (kind) {
      case 'gradients': {
        // With noise, no site tells its rows.
        const rowsOf = (one: Float64Array) =>
          question.noise ? 1 / answers.length : Math.max(1, one.at(-1)!)
        const means = answers.map((one) => one.map((sum) => sum / rowsOf(one)).fill(1, -1))
        return combineRobustly(rule, means)
      }
      case 'scores':
        return Float64Array.from(answers.flatMap((one) => [...one]))
      case 'forms':
        return each((at) => {
          const from = at - (at % formsLength)
          const cells = (one: Float64Array) =>
            one.subarray(from, from + cellForms).reduce((a, b) => a + b)
          return Math.round(sumOfShares('cells', answers, at, cells))
        })
      case 'moments':
        return each((at) => {
          const view = viewAt((viewLength + 3) * Math.floor(at / 3))
          return sumOfShares(view, answers, at, (one) => one[at - (at % 3)]!)
        })
      case 'label-sizes':
        return each((at) => Math.min(classesMax, Math.max(...column(at))))
      case 'labels':
        return commonLabels(answers, numbers)
      default:
        return each((at) => winsorisedSum(column(at)))
    }
  }
}

/**
 * Sites differ in size, so their figures are compared as shares of their rows. The rows of a subject are counted once,
 * or a liar could announce more than any rank reaches. They are 0 if no more sites have some than can lie.
 */
function shareSums() {
  const totals = new Map<string, number>()
  return (
    subject: string,
    all: Answers,
    at: number,
    rowsOf: (one: Float64Array) => number,
  ): number => {
    const holders = all.filter((one) => rowsOf(one) >= 1)
    const [liars, minority] = [liarsAmong(all.length), Math.floor((holders.length - 1) / 2)]
    if (!totals.has(subject)) totals.set(subject, winsorisedSum(all.map(rowsOf)))
    const shares = holders.map((one) => one[at]! / rowsOf(one))
    const mean = winsorisedSum(shares, Math.min(liars, minority)) / Math.max(1, holders.length)
    return mean * Math.round(totals.get(subject)!)
  }
}

/** A label counts if more sites have it than can lie. */
function commonLabels(
  answers: Answers,
  [, cells = 0, bytes = 0, salt = 0]: Float64Array,
): Float64Array {
  const size = { cells, bytes, salt }
  const read = answers.map((one) => readUnion(one, size))
  // Labels can collide at honest sites too. A vector that cannot be read makes the caller try another salt.
  const failed = answers.filter((_, at) => read[at] === undefined)
  if (failed.length > liarsAmong(answers.length)) return failed[0]!.fill(-1)
  const lists = read.map((list) => list ?? new Map<string, number>())
  const countOf = (label: string) => winsorisedSum(lists.map((list) => list.get(label) ?? 0))
  const labels = new Set(lists.flatMap((list) => [...list.keys()]))
  return writeUnion(new Map(Array.from(labels, (one) => [one, Math.round(countOf(one))])), size)
}
