// Whether a site answers a connection as it answered the visit just before (HTX 1.1 §5.1). If it does not,
// something else may stand in its place, and gets no ticket. Pure.

/** What a visitor can measure of a site. */
export interface SiteProfile {
  /** What it has chosen by ALPN. */
  readonly protocol: string | undefined
  /** Its SETTINGS of HTTP/2 in their order, as number and value. */
  readonly settings: readonly (readonly [number, number])[]
}

export type SiteDeviation = 'site_protocol' | 'site_settings'

/** Header table, streams, window, frame size and header list (RFC 9113 §6.5.2). The others are switches. */
const sizes: ReadonlySet<number> = new Set([1, 3, 4, 5, 6])
const tolerance = 0.15

export function deviationOf(found: SiteProfile, measured: SiteProfile): SiteDeviation | undefined {
  if (found.protocol !== measured.protocol) return 'site_protocol'
  const isSame =
    found.settings.length === measured.settings.length &&
    measured.settings.every(([id, value], at) => {
      const [foundId, foundValue] = found.settings[at] as readonly [number, number]
      return (
        foundId === id && Math.abs(foundValue - value) <= (sizes.has(id) ? value * tolerance : 0)
      )
    })
  return isSame ? undefined : 'site_settings'
}
