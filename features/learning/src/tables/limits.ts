// The bounds of trainings on tables and of their models. Those of files are in files/limits.ts.

import { assert, mib } from '@myelin/base'
import { networkUnitsMax } from '../limits.ts'

/** The columns of a table in a training, with its target. */
export const columnsMax = 4_096
/** The inputs of a model: one for a number, one more if it has gaps, and one for each category. */
export const inputsMax: number = networkUnitsMax
/** The classes of a target. */
export const classesMax = 500
/** A target of whole numbers holds classes if it has at most so many different ones. */
export const numberedClassesMax = 20
/** The weight that a user gives a class, and its inverse. Its logarithm must leave a bias its digits. */
export const classWeightMax = 1e6
/** The categories of a column. Rarer values count as none. */
export const categoriesMax = 100
/** A class or a category, in UTF-8. */
export const labelBytesMax = 254
/** A site counts so many different values of a column. */
export const distinctMax = 2_000
/** The size of a number. The squares of larger ones would not fit a masked sum. */
export const numberMax = 1e30
/** The numbers of a question or of its answer. */
export const vectorLengthMax = 2 ** 20
/** The weights of all models that train side by side. An answer has one more number, for its rows. */
export const weightsMax: number = vectorLengthMax - 1
/** The parts into which a site divides its rows. Each step reads one. */
export const partsMax = 4_096
/** The piecewise-linear bins of one column, and of all together. The time of a step grows with them. */
export const columnBinsMax = 16
export const binsMax = 192
/** Dates share so many more, because events in time are short beside the span of a table. */
export const dateBinsMax = 96
/** With a budget, a model has bins only up to so many inputs. Each adds noise, and a proof takes no more. */
export const noisyInputsMax = 64
/** A site finds quantiles in a sample of so many cells of one column, and of all together. */
export const columnSampleMax = 8_192
export const sampleMax = 2 ** 22
/** The file of a model. */
export const modelBytesMax: number = 128 * mib

assert(
  4 * weightsMax + 6 * labelBytesMax * (inputsMax + classesMax) < modelBytesMax,
  'a trained model must fit its file',
)
assert(classesMax < distinctMax, 'a site must notice that it has too many classes')
