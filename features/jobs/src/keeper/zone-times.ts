// Times by the clocks of a zone. cron-parser steps over a change of the clocks by whole hours, so it skips
// a day or never ends where they move by half an hour (Lord Howe), at 02:45 (Chatham) or at 23:00 (Nuuk). Pure.

/** The first matching time after this one, both as the wall clock shows them, in ms. */
type NextWallMs = (afterWallMs: number) => number

const [hourMs, dayMs] = [3_600_000, 86_400_000]

export class ZoneTimes {
  readonly #format: Intl.DateTimeFormat

  /** Throws for an unknown zone. */
  constructor(timeZone: string) {
    this.#format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  }

  /** A time that comes twice counts at the first, and one that is skipped moves with the clocks. */
  nextMs(next: NextWallMs, afterMs: number): number {
    let wallMs = next(afterMs + this.#offsetMs(afterMs))
    while (this.#instantOf(wallMs) <= afterMs) wallMs = next(wallMs)
    // A time that the clocks have just skipped may still lie ahead.
    const movedMs = this.#instantOf(next(afterMs + this.#offsetMs(afterMs - 3 * hourMs)))
    return Math.min(this.#instantOf(wallMs), movedMs > afterMs ? movedMs : Infinity)
  }

  /** The same for times of every hour, which go on while the clocks repeat themselves. */
  nextHourlyMs(next: NextWallMs, afterMs: number): number {
    for (let fromMs = afterMs; ; ) {
      const offsetMs = this.#offsetMs(fromMs + 1)
      const atMs = next(fromMs + offsetMs) - offsetMs
      if (this.#offsetMs(atMs) === offsetMs) return atMs
      fromMs = this.#lastMsWith(offsetMs, fromMs + 1, atMs)
    }
  }

  /** The last moment before the clocks move, between one that has this offset and one that has not. */
  #lastMsWith(offsetMs: number, fromMs: number, toMs: number): number {
    if (toMs - fromMs <= 1) return fromMs
    const middleMs = Math.floor((fromMs + toMs) / 2)
    return this.#offsetMs(middleMs) === offsetMs
      ? this.#lastMsWith(offsetMs, middleMs, toMs)
      : this.#lastMsWith(offsetMs, fromMs, middleMs)
  }

  #instantOf(wallMs: number): number {
    const [before, after] = [this.#offsetMs(wallMs - dayMs), this.#offsetMs(wallMs + dayMs)]
    const shows = (offsetMs: number): boolean => this.#offsetMs(wallMs - offsetMs) === offsetMs
    return wallMs - (shows(before) || !shows(after) ? before : after)
  }

  #offsetMs(atMs: number): number {
    const [, sign = '+', hours = 0, minutes = 0] =
      /GMT([+-])(\d\d):(\d\d)/.exec(this.#format.format(atMs)) ?? []
    return Number(`${sign}60000`) * (60 * Number(hours) + Number(minutes))
  }
}
