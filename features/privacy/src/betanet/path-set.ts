// The paths to one peer (Betanet 1.1 §4.3): up to three that share no autonomous system between their ends, of
// which the next takes over at once when one fails. Pure.

import { backoffBoundMs } from '@myelin/base'

/** The autonomous systems between both ends. */
export type Path = readonly string[]

interface Entry {
  readonly path: Path
  failures: number
  probeMs: number
}

const pathsMax = 3
const probes = { firstMs: 1_000, maxMs: 60_000 } as const
const lossyProbeMs = 10_000

export class PathSet {
  readonly #entries: Entry[] = []
  #probedMs = Number.NEGATIVE_INFINITY

  /** The path to use, unless all have failed. */
  get current(): Path | undefined {
    return this.#entries.find(({ failures }) => failures === 0)?.path
  }

  /** Takes a path whose signatures you have checked. Returns false if there is no room for it. */
  add(path: Path): boolean {
    const isApart = (other: Path) =>
      other.length + path.length > 0 && !other.some((hop) => path.includes(hop))
    if (this.#entries.length >= pathsMax || !this.#entries.every((one) => isApart(one.path)))
      return false
    this.#entries.push({ path, failures: 0, probeMs: 0 })
    return true
  }

  remove(path: Path): void {
    const at = this.#entries.findIndex((one) => one.path === path)
    if (at >= 0) this.#entries.splice(at, 1)
  }

  /** Call it when traffic or a probe on the path was lost. */
  failed(path: Path, nowMs: number): void {
    const entry = this.#entries.find((one) => one.path === path)
    if (entry === undefined) return
    entry.failures += 1
    entry.probeMs = nowMs + backoffBoundMs(entry.failures, probes)
  }

  answered(path: Path): void {
    for (const entry of this.#entries) if (entry.path === path) entry.failures = 0
  }

  /** Returns a failed path that is due for a probe. Report the outcome with `answered` or `failed`. */
  nextProbe(nowMs: number): Path | undefined {
    if (nowMs - this.#probedMs < lossyProbeMs) return undefined
    const due = this.#entries.filter(({ failures, probeMs }) => failures > 0 && probeMs <= nowMs)
    const [longest] = due.sort((a, b) => a.probeMs - b.probeMs)
    if (longest !== undefined) this.#probedMs = nowMs
    return longest?.path
  }
}
