import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type Dataset,
  dataset,
  describeEdges,
  digitPixels,
  edgeInputs,
  fitInputs,
  generateDigits,
  pixelsOf,
} from '@myelin/learning'

const side = 28
const cell = 4
const directions = 8

function picture(inkOf: (x: number, y: number) => number): Dataset {
  const images = Uint8Array.from({ length: digitPixels }, (_, at) =>
    inkOf(at % side, Math.floor(at / side)),
  )
  return dataset(images, Uint8Array.of(0))
}

/** The edges in all cells together, for each direction. */
function directionsOf({ images }: Dataset): readonly number[] {
  return Array.from({ length: directions }, (_, direction) =>
    images.reduce((sum, one, at) => sum + (at % directions === direction ? one : 0), 0),
  )
}

test('ink that begins to the right or below is an edge of that direction and no other', () => {
  const right = directionsOf(describeEdges(picture((x) => (x < 14 ? 0 : 200))))
  const below = directionsOf(describeEdges(picture((_, y) => (y < 14 ? 0 : 200))))
  const left = directionsOf(describeEdges(picture((x) => (x < 14 ? 200 : 0))))
  assert.deepEqual(
    [right, below, left].map((sums) => sums.flatMap((sum, at) => (sum > 0 ? at : []))),
    [[0], [2], [4]],
  )
})

test('an edge is counted where it is', () => {
  // Both pixels beside the border see it, in the columns 15 and 16, and thus in the cells 3 and 4 of each row.
  const { images } = describeEdges(picture((x) => (x < 16 ? 0 : 200)))
  const cells = new Set([...images.keys()].filter((at) => images[at]! > 0))
  const columns = new Set([...cells].map((at) => Math.floor(at / directions) % (side / cell)))
  assert.deepEqual([...columns].sort(), [3, 4])
})

test('neither fainter ink nor a lighter ground changes a description by more than rounding', () => {
  const strong = describeEdges(picture((x, y) => ((x * y) % 11 === 0 ? 200 : 0))).images
  const faint = describeEdges(picture((x, y) => ((x * y) % 11 === 0 ? 100 : 0))).images
  const lifted = describeEdges(picture((x, y) => ((x * y) % 11 === 0 ? 240 : 40))).images
  assert.ok(strong.every((one, at) => Math.abs(one - faint[at]!) <= 1))
  assert.deepEqual(lifted, strong)
})

test('an empty picture has no edges', () => {
  assert.ok(describeEdges(picture(() => 0)).images.every((one) => one === 0))
})

test('only a network with inputs for edges gets them, and only once', () => {
  const digits = generateDigits({ seed: 1, count: 3 })
  assert.equal(fitInputs(digits, [digitPixels, 10]), digits)
  const edges = fitInputs(digits, [edgeInputs, 10])
  assert.equal(pixelsOf(edges), edgeInputs)
  assert.deepEqual(edges.labels, digits.labels)
  assert.equal(fitInputs(edges, [edgeInputs, 10]), edges)
})
