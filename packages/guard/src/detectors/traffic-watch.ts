// Checks whether a peer's traffic is as usual, with one sample each second. Rates are compared as
// logarithms, because traffic grows by factors. A burst has to last some seconds. A slow rise is
// added up over minutes and compared with the long-term level.

import { addToSum } from './cumulative-sum.ts'
import { addToAverage, averageNumbers } from './moving-average.ts'

/** What a peer has sent since the last sample. */
export interface TrafficSample {
  readonly messages: number
  readonly bytes: number
}

/** How many deviations make a burst, and for how many seconds in a row. */
const burstScoreMin = 7
const burstSecondsMin = 5
/** A slow rise is measured in steps of this many seconds, which smooths out bursts. */
const stepSeconds = 30
const stepScoreMax = 5
/** Traffic below these values is never reported. */
const messagesMin = 50
const bytesMin = 65_536
/** How the usual level is learned. All peers share these objects. */
const ofSeconds = { alpha: 0.0005, warmUp: 120, deviationMin: 0.5, learntMax: 3 } as const
const ofSteps = { alpha: 0.02, warmUp: 20, deviationMin: 0.25, learntMax: 3 } as const
const ofRise = { slack: 1, threshold: 20 } as const

/** Where the numbers of one measure are, from its beginning. */
const [secondsHighAt, secondsAt, sumAt, riseAt, usualAt] = [0, 1, 2, 3, 4] as const
const stepsAt = usualAt + averageNumbers
const measureNumbers = stepsAt + averageNumbers

export type TrafficAnomaly = 'burst' | 'rise'

/** The measure of messages, then that of bytes. As objects they would take 800 bytes for each peer. */
export type TrafficLevels = number[]

export function newTrafficLevels(): TrafficLevels {
  return new Array(2 * measureNumbers).fill(0)
}

export function addTrafficSample(
  numbers: TrafficLevels,
  { messages, bytes }: TrafficSample,
): TrafficAnomaly | undefined {
  const one = measure(numbers, 0, messages, messagesMin)
  return measure(numbers, measureNumbers, bytes, bytesMin) ?? one
}

function measure(
  numbers: TrafficLevels,
  at: number,
  amount: number,
  min: number,
): TrafficAnomaly | undefined {
  const score = addToAverage(ofSeconds, numbers, at + usualAt, Math.log1p(amount)) ?? 0
  const isHigh = score > burstScoreMin && amount >= min
  const secondsHigh = isHigh ? (numbers[at + secondsHighAt] as number) + 1 : 0
  numbers[at + secondsHighAt] = secondsHigh
  const isRising = addToStep(numbers, at, amount, min)
  // Each burst is reported once. It ends with a normal second.
  if (secondsHigh === burstSecondsMin) return 'burst'
  return isRising ? 'rise' : undefined
}

function addToStep(numbers: TrafficLevels, at: number, amount: number, min: number): boolean {
  const sum = (numbers[at + sumAt] as number) + amount
  const seconds = (numbers[at + secondsAt] as number) + 1
  const isOver = seconds >= stepSeconds
  numbers[at + sumAt] = isOver ? 0 : sum
  numbers[at + secondsAt] = isOver ? 0 : seconds
  if (!isOver) return false
  const mean = sum / stepSeconds
  const score = addToAverage(ofSteps, numbers, at + stepsAt, Math.log1p(mean))
  // A single large step is a burst. A rise has to last.
  const isRising =
    score !== undefined && addToSum(ofRise, numbers, at + riseAt, Math.min(stepScoreMax, score))
  return isRising && mean >= min / 10
}
