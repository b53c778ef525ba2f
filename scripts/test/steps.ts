// The work of a run that is no test: the checks, and the builds that tests need.

import { readFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join, resolve } from 'node:path'

export interface Step {
  readonly command: readonly string[]
  readonly needs?: readonly string[]
  /** In a fresh clone. */
  readonly expectedMs: number
}

const node = process.execPath
const { version } = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../package.json'), 'utf8'),
)

/** Where the builds put their results, by the variables through which the tests find them. */
export const builtPaths = {
  JOINED_COMMAND: resolve(import.meta.dirname, '../../dist/command/main.mjs'),
  PACKED_PACKAGE: resolve(import.meta.dirname, `../../dist/myelin-${version}.tgz`),
} as const

export const checks: Readonly<Record<string, Step>> = {
  types: {
    command: [node, programOf('typescript', 'tsc'), '-b', '--checkers', '1'],
    expectedMs: 30_000,
  },
  lint: { command: [node, programOf('@biomejs/biome', 'biome'), 'check'], expectedMs: 15_000 },
  layers: { command: [node, 'scripts/check-layers.ts'], expectedMs: 300 },
  circles: { command: [node, 'scripts/check-circles.ts'], expectedMs: 500 },
  requirements: { command: [node, 'scripts/check-requirements.ts'], expectedMs: 300 },
  docs: { command: [node, 'scripts/check-docs.ts'], expectedMs: 4_000 },
  clients: {
    command: [node, '--conditions=@myelin/source', 'scripts/generate-clients.ts'],
    expectedMs: 2_000,
  },
  loads: { command: [node, 'scripts/check-loads.ts'], expectedMs: 3_000 },
  version: { command: [node, 'scripts/check-version.ts'], expectedMs: 200 },
  exports: { command: [node, 'scripts/check-exports.ts'], expectedMs: 300 },
}

/** Those of `npm run test:gate`. This one keeps a single core busy for minutes, so the tests run beside it. */
export const gateChecks: Readonly<Record<string, Step>> = {
  'lint-package': { command: [node, 'scripts/lint-package.ts'], expectedMs: 180_000 },
}

export const builds: Readonly<Record<string, Step>> = {
  command: { command: [node, 'scripts/test/build.ts', 'command'], expectedMs: 2_000 },
  package: { command: [node, 'scripts/test/build.ts', 'package'], expectedMs: 8_000 },
  linters: { command: [node, 'scripts/test/build.ts', 'linters'], expectedMs: 10_000 },
}

/** The builds that a test file needs. */
export function buildsFor(file: string): readonly string[] {
  if (file === 'sdks/python/test/lint.e2e.test.ts') return ['linters']
  const isInstalling =
    /^(?:apps|lab)\/.*\/(?:bad-input|frameworks|model-workers|package|package-inference|projects|reboot|research-agent|samples|samples-heavy|start-page)\.e2e/.test(
      file,
    ) || file === 'runtime/browser/test/packed.e2e.test.ts'
  // MYELIN_COMMAND names another form of the command, such as the executable of a release.
  return [...(process.env.MYELIN_COMMAND ? [] : ['command']), ...(isInstalling ? ['package'] : [])]
}

/** The script behind a program of node_modules/.bin, which Windows would start only through a shell. */
export function programOf(name: string, program: string): string {
  const manifest = findPackageJSON(name, import.meta.url) ?? name
  return join(dirname(manifest), JSON.parse(readFileSync(manifest, 'utf8')).bin[program])
}
