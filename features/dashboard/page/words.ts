// Numbers, times and names in words. Pure.

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const numbers = new Intl.NumberFormat('en', { maximumSignificantDigits: 4 })
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' })

/** A whole number stays exact. */
export function numberText(value: number): string {
  return Number.isInteger(value) ? value.toLocaleString('en') : numbers.format(value)
}

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${numberText(count)} ${count === 1 ? one : many}`
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function durationText(ms: number): string {
  if (ms < 10) return `${Math.round(Math.max(0, ms) * 10) / 10} ms`
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 10_000) return `${Math.round(ms / 100) / 10} s`
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`
  return ms < 172_800_000 ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / 86_400_000)} d`
}

/** For a duration that grows while it is shown. */
export function elapsedText(ms: number): string {
  return ms < 10_000 ? `${Math.max(0, Math.round(ms / 1000))} s` : durationText(ms)
}

export function momentText(atMs: number, nowMs: number): string {
  if (Math.abs(atMs - nowMs) < 1500) return 'now'
  return atMs < nowMs ? `${elapsedText(nowMs - atMs)} ago` : `in ${elapsedText(atMs - nowMs)}`
}

/** In the zone and the form of the browser. */
export function dateText(atMs: number): string {
  return Number.isNaN(new Date(atMs).getTime()) ? '–' : dates.format(atMs)
}

/** The message of an error, without the code that logs put before it. */
export function errorText(message: string): string {
  return message.replace(/^[A-Z][A-Z0-9]+(?:_[A-Z0-9]+)+: /, '')
}

export function bytesText(bytes: number): string {
  const power = Math.min(byteUnits.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  return `${Math.round((10 * bytes) / 1024 ** power) / 10} ${byteUnits[power]}`
}

export function nameOf({ agent, name }: { readonly agent: string; readonly name: string }): string {
  return name || `…${agent.slice(-8)}`
}
