// Labelled pictures in flat arrays. A range of a data set shares the memory of the whole; only
// `selectExamples` copies.

import { demand } from './errors.ts'
import { datasetExamplesMax } from './limits.ts'

/**
 * Contains `count` pictures of `images.length / count` grey pixels each, and one label for each
 * picture.
 */
export interface Dataset {
  /** The pixels, picture after picture, each row by row. 0 is white paper, 255 is black ink. */
  readonly images: Uint8Array
  /** The class of each picture, from 0. */
  readonly labels: Uint8Array
  /** The number of pictures. */
  readonly count: number
}

/**
 * Joins images and labels into a data set that shares their memory. Throws
 * `LEARNING_DATASET_INVALID` if their numbers do not match.
 */
export function dataset(images: Uint8Array, labels: Uint8Array): Dataset {
  const count = labels.length
  demand(
    count > 0 && count <= datasetExamplesMax,
    'LEARNING_DATASET_INVALID',
    `${count} labels: a data set holds 1 to ${datasetExamplesMax} examples`,
  )
  demand(
    images.length > 0 && images.length % count === 0,
    'LEARNING_DATASET_INVALID',
    `${images.length} bytes of images are not ${count} pictures; check that the two files belong together`,
  )
  return { images, labels, count }
}

/** The number of pixels of one picture. */
export function pixelsOf(data: Dataset): number {
  return data.images.length / data.count
}

/** Returns the examples from `start` up to but not including `end`, as views of the same memory. */
export function sliceDataset(data: Dataset, start: number, end: number): Dataset {
  const isRange = Number.isInteger(start) && Number.isInteger(end) && start >= 0 && start < end
  demand(
    isRange && end <= data.count,
    'LEARNING_DATASET_INVALID',
    `the data set has ${data.count} examples, and not the range ${start} to ${end}`,
  )
  const pixels = pixelsOf(data)
  return {
    images: data.images.subarray(start * pixels, end * pixels),
    labels: data.labels.subarray(start, end),
    count: end - start,
  }
}

/** Copies the examples at `indexes`, in that order. */
export function selectExamples(data: Dataset, indexes: Uint32Array): Dataset {
  const pixels = pixelsOf(data)
  const images = new Uint8Array(indexes.length * pixels)
  const labels = new Uint8Array(indexes.length)
  for (let i = 0; i < indexes.length; i += 1) {
    const index = indexes[i]!
    demand(
      index < data.count,
      'LEARNING_DATASET_INVALID',
      `there is no example ${index}; the data set has ${data.count}`,
    )
    images.set(data.images.subarray(index * pixels, (index + 1) * pixels), i * pixels)
    labels[i] = data.labels[index]!
  }
  return dataset(images, labels)
}

/** Counts the examples of each label from 0 to `classes` - 1. */
export function countLabels(labels: Uint8Array, classes: number): number[] {
  const counts = new Array<number>(classes).fill(0)
  for (const label of labels) if (label < classes) counts[label]! += 1
  return counts
}
