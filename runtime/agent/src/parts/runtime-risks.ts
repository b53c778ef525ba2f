// Options of Node.js that undo what the settings of an agent protect. Only their names are reported,
// because their values may be private. Pure.

/** What each one does. */
export const runtimeRisks = {
  'tls-unverified': 'NODE_TLS_REJECT_UNAUTHORIZED=0 turns off the check of servers for HTTPS',
  'tls-keylog': '--tls-keylog writes the keys of TLS connections to a file',
  inspector: '--inspect lets every program that reaches its port read the keys and run code',
} as const

/** The variables that `runtimeRisksOf` reads. */
export const runtimeVariables = Object.keys({ NODE_OPTIONS: 0, NODE_TLS_REJECT_UNAUTHORIZED: 0 })

export type RuntimeRisk = keyof typeof runtimeRisks

export function runtimeRisksOf(
  environment: Readonly<Record<string, string | undefined>>,
  nodeOptions: readonly string[],
): RuntimeRisk[] {
  const options = [...nodeOptions, ...(environment.NODE_OPTIONS ?? '').split(/[\s"]+/)]
  const has = (pattern: RegExp) => options.some((option) => pattern.test(option))
  const found: Record<RuntimeRisk, boolean> = {
    'tls-unverified': environment.NODE_TLS_REJECT_UNAUTHORIZED === '0',
    'tls-keylog': has(/^--tls[-_]keylog(?:=|$)/),
    inspector: has(/^--inspect(?:[-_]brk|[-_]wait)?(?:=|$)/),
  }
  return (Object.keys(found) as RuntimeRisk[]).filter((name) => found[name])
}
