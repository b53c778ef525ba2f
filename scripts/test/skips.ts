// How skips are reported, and which ones .ci/long accepts. Any other fails there: a program that was not installed must not turn its tests off unnoticed.

import type { TestResult } from './events.ts'

/** The reason that a test gives, and why .ci/long cannot run it either. */
const acceptedSkips: readonly { readonly reason: RegExp; readonly why: string }[] = [
  {
    reason: /^(?:claude|codex|copilot|gemini|opencode) is not installed$/,
    why: 'coding agents change every week, and some have licences of their own',
  },
  {
    reason:
      /^(?:torch or safetensors for Python|torch, transformers or|Python lacks (?:torch|transformers|peft and torch|torch or opacus|torch, tensorboard or mlflow)$)/,
    why: 'PyTorch from PyPI brings gigabytes of CUDA',
  },
  {
    reason: /^npm run lab -- test-release makes the executable/,
    why: 'that command runs these tests before a release',
  },
  { reason: /^no permission stops this user from writing$/, why: '.ci/long runs as root' },
  {
    reason: /^a browser does not tell its own address$/,
    why: 'this case of the compliance suite does not apply to the transport of web pages',
  },
]

/** The reason that `skipWithout` of the testkit gives. */
const missingSuite = /^the test suite (\S+) is missing$/
const namedSuitesMax = 3

/** One line for each reason, and one for all test suites that are missing. */
export function* skipLines(reasons: readonly string[]): Generator<string> {
  const others = reasons.filter((reason) => !missingSuite.test(reason))
  for (const [reason, skips] of Map.groupBy(others, (one) => one))
    yield `skipped ${skips.length}: ${reason}`
  const suites = reasons.flatMap((reason) => missingSuite.exec(reason)?.[1] ?? [])
  if (suites.length === 0) return
  const names = [...new Set(suites)].sort()
  const shown = names.slice(0, namedSuitesMax).concat(names.length > namedSuitesMax ? ['…'] : [])
  yield `skipped ${suites.length}: third-party test suites are missing (${shown.join(', ')}); see design/evidence/test-suites.md`
}

/** A line for each skip that is not accepted. */
export function* refusedSkips(results: readonly TestResult[]): Generator<string> {
  for (const { file, title, outcome, detail } of results)
    if (outcome === 'skipped' && !isAcceptedSkip(detail))
      yield `must not be skipped here: ${file} › ${title} (${detail})`
}

export function isAcceptedSkip(reason: string): boolean {
  return acceptedSkips.some((accepted) => accepted.reason.test(reason))
}
