// myelin lint: finds unsafe settings in files, in a home and in a running agent.

import { existsSync } from 'node:fs'
import { agentOptions, defineCommand, homeByDefault, usageError } from '@myelin/command'
import type { LintSources, Severity } from '@myelin/lint'
import { findMachineAgent } from '../agent/machine-agent.ts'
import { filesToRead } from '../configuration/configuration.ts'
import { lintLines } from '../lint/lint-lines.ts'

const formats = ['text', 'json', 'sarif']
const waivedForms = ['notifications', 'suppressions'] as const
const thresholds: readonly Severity[] = ['info', 'warning', 'error', 'critical']

export const lint = defineCommand({
  name: 'lint',
  summary: 'Find unsafe settings in files, in a home or in a running agent.',
  details: [
    'It reads configuration and policy files, Compose files, manifests of Kubernetes, files of variables and homes. Without a path it judges the agent of this folder, with its files, variables and options together. A running agent is asked what it runs with.',
    'The exit code is 1 if there is an issue at or above --fail-on, or if something cannot be read. A rule that lacks evidence is reported as not checked. No value of a file is shown. To waive a rule on one line, write above it: # myelin-lint waive RULE: REASON',
  ],
  operands: {
    path: {
      describes: 'Files, folders or homes, each judged by itself (default: the agent here).',
      optional: true,
      repeats: true,
    },
  },
  options: {
    format: {
      kind: 'text',
      value: 'FORMAT',
      values: formats,
      describes: 'text (default), json, or sarif for SARIF 2.1.0.',
    },
    'fail-on': {
      kind: 'text',
      value: 'SEVERITY',
      values: thresholds,
      describes: 'The mildest severity that fails: info, warning, error (default) or critical.',
    },
    strict: { kind: 'flag', describes: 'Also fail if a rule was not checked.' },
    waive: {
      kind: 'text',
      value: 'RULE=REASON',
      repeats: true,
      describes: 'Waive a rule everywhere. Its issues are reported as waived.',
    },
    'waived-as': {
      kind: 'text',
      value: 'FORM',
      values: waivedForms,
      describes:
        'In SARIF, waived issues are notifications (default), or results with suppressions.',
    },
    betanet: { kind: 'flag', describes: 'Also judge the 13 items of Betanet 1.1.' },
    rules: { kind: 'flag', describes: 'Instead, list the rules.' },
    ...agentOptions,
  },
  examples: [
    'myelin lint',
    'myelin lint deploy --format sarif --fail-on warning',
    'myelin lint --home ./alice --waive "open-relay=a public relay"',
  ],
  run: async ({ options, operands, environment, output }) => {
    const format = oneOf('format', options.format ?? (output.isJson ? 'json' : 'text'), formats)
    const failOn = oneOf('fail-on', options['fail-on'] ?? 'error', thresholds)
    const form = options['waived-as']
    const waivedAs = form === undefined ? undefined : oneOf('waived-as', form, waivedForms)
    const { lint, lintRules, passes, toSarif } = await import('@myelin/lint')
    const print = (document: unknown, lines: () => string[]) =>
      output.result(document, format === 'text' ? lines : () => [JSON.stringify(document, null, 2)])
    if (options.rules) {
      const rows = lintRules.map(({ id, severity, summary }) => [id, severity, summary])
      print(lintRules, () =>
        output.table([['RULE', 'SEVERITY', 'FINDS'], ...rows], { wrap: 'FINDS' }),
      )
      return 0
    }
    const isAgentNamed =
      options.home !== undefined || options.config.length + options.set.length > 0
    const wantsAgent = isAgentNamed || operands.path.length === 0
    const results = await lint({
      paths: operands.path,
      sources: wantsAgent ? await sourcesOf(options, environment) : undefined,
      betanet: options.betanet,
      waivers: pairsOf('waive', 'RULE=REASON', options.waive),
    })
    const ok = passes(results, { failOn, isStrict: options.strict })
    print(format === 'sarif' ? toSarif(results, { waivedAs }) : { ok, ...results }, () =>
      lintLines(results, ok),
    )
    return ok ? 0 : 1
  },
})

async function sourcesOf(
  options: {
    readonly home: string | undefined
    readonly config: readonly string[]
    readonly set: readonly string[]
  },
  environment: Readonly<Record<string, string | undefined>>,
): Promise<LintSources> {
  const files = filesToRead(options.config, environment)
  const flags = pairsOf('set', 'NAME=VALUE', options.set)
  if (options.home !== undefined) flags.home = options.home
  const sources = { files, environment, flags }
  if (existsSync(homeByDefault)) return { ...sources, defaultHome: homeByDefault }
  if (files.length + Object.keys(flags).length > 0 || environment.MYELIN_HOME) return sources
  const ofMachine = await findMachineAgent({})
  if (ofMachine !== undefined) return { ...sources, defaultHome: ofMachine.path }
  throw usageError('there is no agent and no myelin.toml in this folder; name a file or a folder')
}

/** The error does not quote the option, which may be a secret. */
function pairsOf(option: string, form: string, written: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    written.map((pair) => {
      const at = pair.indexOf('=')
      if (at <= 0) throw usageError(`--${option} has no "="; write it as --${option} ${form}`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
}

function oneOf<Word extends string>(option: string, given: string, words: readonly Word[]): Word {
  const found = words.find((word) => word === given.toLowerCase())
  if (found !== undefined) return found
  throw usageError(`--${option} has an unknown value; use one of ${words.join(', ')}`)
}
