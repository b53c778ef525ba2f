// Checks whether a peer's traffic is as usual, with one sample each second. Rates are compared as
// logarithms, because traffic grows by factors. A burst has to last some seconds. A slow rise is
// added up over minutes and compared with the long-term level.

import { CumulativeSum } from './cumulative-sum.ts'
import { MovingAverage } from './moving-average.ts'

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

export type TrafficAnomaly = 'burst' | 'rise'

export class TrafficWatch {
  readonly #measures = [new Measure(messagesMin), new Measure(bytesMin)] as const

  add({ messages, bytes }: TrafficSample): TrafficAnomaly | undefined {
    const [ofMessages, ofBytes] = this.#measures
    const one = ofMessages.add(messages)
    return ofBytes.add(bytes) ?? one
  }
}

class Measure {
  readonly #min: number
  readonly #usual = new MovingAverage(ofSeconds)
  readonly #steps = new MovingAverage(ofSteps)
  readonly #rise = new CumulativeSum({ slack: 1, threshold: 20 })
  #secondsHigh = 0
  #seconds = 0
  #sum = 0

  constructor(min: number) {
    this.#min = min
  }

  add(amount: number): TrafficAnomaly | undefined {
    const score = this.#usual.add(Math.log1p(amount)) ?? 0
    this.#secondsHigh = score > burstScoreMin && amount >= this.#min ? this.#secondsHigh + 1 : 0
    const isRising = this.#addToStep(amount)
    // Each burst is reported once. It ends with a normal second.
    if (this.#secondsHigh === burstSecondsMin) return 'burst'
    return isRising ? 'rise' : undefined
  }

  #addToStep(amount: number): boolean {
    this.#sum += amount
    this.#seconds += 1
    if (this.#seconds < stepSeconds) return false
    const mean = this.#sum / stepSeconds
    this.#seconds = 0
    this.#sum = 0
    const score = this.#steps.add(Math.log1p(mean))
    // A single large step is a burst. A rise has to last.
    const isRising = score !== undefined && this.#rise.add(Math.min(stepScoreMax, score))
    return isRising && mean >= this.#min / 10
  }
}
