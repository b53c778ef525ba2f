// Fails when the project's text holds what it must not, or does not say what the code says: a path
// or host of one machine in any tracked file, a resolved registry address in the lock file, a
// command that can fetch a package named myelin from a registry, a package without a README, a link
// to a file or heading that is not there, words that hide who acts, an error code or a number of
// the protocol that its reference lacks, a table of settings, controls or figures that is out of
// date, a threat without a test, a cited test that is not there, or a changelog that is too long.
// The samples and command lines of the pages have tests: apps/cli/test/samples.e2e.test.ts.
//
//   node scripts/check-docs.ts            checks
//   node scripts/check-docs.ts --write    brings the tables up to date first

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { tools } from '../lab/tools.ts'
import { checkOrigins } from './docs/bench-origins.ts'
import { checkBenchTables } from './docs/bench-pages.ts'
import { changelogFaults } from './docs/changelog.ts'
import { checkCommentCitations } from './docs/comment-citations.ts'
import { headingsOf } from './docs/headings.ts'
import { languageTable } from './docs/language-table.ts'
import { layerDiagram } from './docs/layer-diagram.ts'
import { wrongCalls } from './docs/npm-scripts.ts'
import { registryFetches } from './docs/registry-fetches.ts'
import { checkMarkedNames, stabilityTables } from './docs/stability-tables.ts'
import { checkWording } from './docs/wording.ts'
import { packagePath } from './layers/workspaces.ts'

const root = resolve(import.meta.dirname, '..')
process.chdir(root)

const errorsPage = 'docs/reference/errors.md'
const protocolPage = 'spec/session-protocol.md'
const settingsPage = 'docs/reference/configuration.md'
const compliancePage = 'spec/compliance.md'
const stabilityPage = 'docs/reference/stability.md'
const dutiesPage = 'spec/duties.md'
const dutyTestsPage = 'design/evidence/duty-tests.md'
const languagesPage = 'docs/reference/languages.md'
const architecturePage = 'ARCHITECTURE.md'
const threatPages = ['THREAT_MODEL.md', ...globSync('design/threats/*.md')]
const threatTestsPage = join('lab', 'attacks', 'threat-tests.md')
/** These tests hold what users may have written or started themselves, which `myelin connect` has to recognise. Nothing runs it. */
const foreignSettings = [
  'features/assistants/test/connect.test.ts',
  'features/assistants/test/connect/settings-texts.ts',
]
const pages = [
  ...globSync('*.md'),
  ...globSync(
    '{docs,spec,design,examples,lab,{packages,features,integrations,runtime,apps,sdks}/*}/**/*.md',
    {
      exclude: (path) => path.includes('node_modules'),
    },
  ),
]

const printed = printTables()
const faults = [
  ...checkTracked(),
  ...checkReadmes(),
  ...checkLinks(),
  ...checkComments(),
  ...checkCommentCitations(globSync('{packages,features,integrations,runtime,apps}/*/src/**/*.ts')),
  ...checkErrors(),
  ...checkProtocolNumbers(),
  ...checkSettings(printed.settings),
  ...checkWritten(compliancePage, printed.compliance),
  ...checkWritten(dutiesPage, printed.duties),
  ...checkWritten(dutyTestsPage, printed.dutyTests),
  ...checkWritten(stabilityPage, stabilityTables(root)),
  ...checkWritten(languagesPage, languageTable(root)),
  ...checkMarkedNames(root),
  ...checkLayerDiagram(),
  ...checkBenchTables(pages, process.argv.includes('--write')),
  ...checkOrigins(
    new Map(pages.map((page) => [page.replaceAll('\\', '/'), readFileSync(page, 'utf8')])),
  ),
  ...checkCitations(),
  ...checkWording(pages.filter((page) => page !== 'CHANGELOG.md')),
  ...checkThreats(),
  ...changelogFaults(readFileSync('CHANGELOG.md', 'utf8')),
]
for (const fault of faults) console.error(`docs: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log('docs: links lead somewhere, the references are complete, threats have tests')

function* checkTracked(): Generator<string> {
  const paths = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { encoding: 'utf8' })
    .trim()
    .split('\n')
  const forbidden =
    /\/(?:work|root|tmp|home(?!\/(?:src|test)\/))\/[a-z]+\/|"resolved": "https?:|registry\.[a-z]+\.org/
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'))
  const callable = { scripts: Object.keys(scripts), tools: [...tools.keys()] }
  for (const path of paths) {
    if (!existsSync(path)) continue
    if (path.startsWith('scripts/check-docs')) continue
    const text = readFileSync(path, 'utf8')
    for (const fault of wrongCalls(text, callable)) yield `${path}: ${fault}`
    if (!foreignSettings.includes(path))
      for (const fault of registryFetches(text)) yield `${path}, ${fault}`
    const match = forbidden.exec(text)
    if (match !== null) yield `${path} holds "${match[0]}"`
  }
}

function* checkReadmes(): Generator<string> {
  for (const manifest of globSync(
    '{packages,features,integrations,runtime,apps,lab}/*/package.json',
  )) {
    const readme = manifest.replace('package.json', 'README.md')
    if (!existsSync(readme)) yield `${readme} is missing`
    else if (readFileSync(readme, 'utf8').split('\n').length > 61)
      yield `${readme} is longer than 60 lines`
  }
}

/** Links within the project, to files and to their headings; those to the web are not followed. */
function* checkLinks(): Generator<string> {
  for (const page of pages) {
    const text = readFileSync(page, 'utf8').replace(/^```[\s\S]*?^```/gm, '')
    for (const [, target = '', heading] of text.matchAll(
      /\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?[^)]*\)/g,
    )) {
      const path = target === '' ? page : join(dirname(page), target)
      if (!existsSync(path)) yield `${page} links to ${target}: no such file`
      else if (heading !== undefined && !headingsOf(path).has(heading))
        yield `${page} links to ${target}#${heading}: no such heading`
    }
  }
}

/** Pages that comments name, such as `docs/guides/messages/mail.md#failures-and-dead-letters`. */
function* checkComments(): Generator<string> {
  for (const source of globSync(
    '{packages,features,integrations,runtime,apps,lab}/*/src/**/*.ts',
  )) {
    const named = readFileSync(source, 'utf8').matchAll(
      /\b((?:docs|spec|design)\/[\w/-]+\.md)(?:#([\w-]+))?/g,
    )
    for (const [, page = '', heading] of named) {
      if (!existsSync(page)) yield `${source} names ${page}: no such file`
      else if (heading !== undefined && !headingsOf(page).has(heading))
        yield `${source} names ${page}#${heading}: no such heading`
    }
  }
}

/** The error reference has one row for every code that the packages declare, and no row for any other. */
function* checkErrors(): Generator<string> {
  const rows = readFileSync(errorsPage, 'utf8').match(/^\| `[A-Z0-9_]+` \|(?: (?:\d+|–) \|)?/gm)
  const unexplained = new Set<string>(rows)
  const nodeErrors = join('packages', 'base', 'src', 'node-error.ts')
  const paths = globSync('{packages,features,integrations,runtime,apps,lab}/*/src/errors.ts')
  for (const path of [...paths, nodeErrors]) {
    const source = readFileSync(path, 'utf8')
    // Codes that a package only passes on are checked where they are declared.
    if (/^(?:\/\/.*\n|\n)*export \{[^}]*\} from '@myelin\/\w+\/errors'\n$/.test(source)) continue
    const declared = path === nodeErrors ? agentErrorRows() : errorRows(source)
    if (declared.length === 0) yield `${path} declares no error codes that this check can find`
    for (const row of declared)
      if (!unexplained.delete(row)) yield `${errorsPage} lacks ${row} of ${path}`
  }
  for (const row of unexplained) yield `${errorsPage} explains ${row}, which no package declares`
}

/** The codes of `NodeError` are declared nowhere, since each feature has its own: these are the ones in use. */
function agentErrorRows(): string[] {
  const sources = globSync('{packages,features,integrations,runtime,apps}/*/src/**/*.ts').map(
    (path) => readFileSync(path, 'utf8'),
  )
  const codes = sources.flatMap((source) => source.match(/(?<=')NODE_[A-Z_]+(?=')/g) ?? [])
  return [...new Set(codes)].map((code) => `| \`${code}\` |`)
}

/** How the reference's rows begin: the codes of a union, or those of a table with their wire numbers. */
function errorRows(source: string): string[] {
  const union = source.match(/^export type \w+ErrorCode =[\s\S]*?\n\n/gm)?.join() ?? ''
  const codes = [...union.matchAll(/'(\w+)'/g)].map(([, code]) => `| \`${code}\` |`)
  if (codes.length > 0) return codes
  return wireNumbers(source).map(
    ({ code, number }) => `| \`${code}\` | ${number === 0 ? '–' : number} |`,
  )
}

/** Close codes and failure numbers stand in the protocol under the numbers that the code sends. */
function* checkProtocolNumbers(): Generator<string> {
  const text = readFileSync(protocolPage, 'utf8')
  for (const path of ['packages/session/src/errors.ts', 'packages/connections/src/errors.ts']) {
    for (const { code, number } of wireNumbers(readFileSync(path, 'utf8'))) {
      if (number === 0 || text.includes(`\n| ${number} | \`${code}\` |`)) continue
      yield `${protocolPage} does not list ${code} as ${number}`
    }
  }
}

/** The entries `  CODE: number,` of a table of numbers; 0 marks a code that is never sent. */
function wireNumbers(source: string): { readonly code: string; readonly number: number }[] {
  const entries = source.matchAll(/^ {2}([A-Z]+_[A-Z_]+): (\d+),$/gm)
  return [...entries].map(([, code = '', number]) => ({ code, number: Number(number) }))
}

/** A process of its own prints them, so that they are always those of the sources. */
function printTables(): Record<'settings' | 'compliance' | 'duties' | 'dutyTests', string> {
  const script = `
    import { complianceTables } from './packages/compliance/src/compliance-page.ts'
    import { settingRows } from './runtime/agent/src/configuration/config-reference.ts'
    import { settingsTableOf } from './scripts/docs/settings-table.ts'
    import { builtInFeatures } from './runtime/agent/src/features/index.ts'
    import { findUses } from './apps/cli/test/duties/find-uses.ts'
    import { dutyTables, dutyTestTables } from './apps/cli/test/duties/page.ts'
    const uses = await findUses()
    const duties = dutyTables(builtInFeatures, uses)
    const dutyTests = dutyTestTables(uses)
    console.log(JSON.stringify({ settings: settingsTableOf(settingRows()), compliance: complianceTables(), duties, dutyTests }))`
  const words = ['--conditions=@myelin/source', '--input-type=module', '--eval', script]
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' }))
}

function* checkSettings(table: string): Generator<string> {
  const page = readFileSync(settingsPage, 'utf8')
  const current = page.replace(/^\| setting \|(?:.*\n)(?:\|.*\n)*/m, () => table)
  if (page === current) return
  if (process.argv.includes('--write')) writeFileSync(settingsPage, current)
  else yield `${settingsPage} is out of date: run node scripts/check-docs.ts --write`
}

/** What stands behind the mark is written by the code, so that page and code say the same. */
function* checkWritten(path: string, tables: string): Generator<string> {
  const page = readFileSync(path, 'utf8')
  const mark = '<!-- written by scripts/check-docs.ts -->\n'
  const current = `${page.slice(0, page.indexOf(mark))}${mark}\n${tables}`
  if (page === current) return
  if (process.argv.includes('--write')) writeFileSync(path, current)
  else yield `${path} is out of date: run node scripts/check-docs.ts --write`
}

/** The diagram of the packages follows layers.json and the dependencies of the packages. */
function* checkLayerDiagram(): Generator<string> {
  const page = readFileSync(architecturePage, 'utf8')
  if (!page.includes('\nflowchart BT\n')) yield `${architecturePage} has no diagram of the layers`
  const current = page.replace(/^flowchart BT\n[^`]*/m, layerDiagram)
  if (page === current) return
  if (process.argv.includes('--write')) writeFileSync(architecturePage, current)
  else yield `${architecturePage} is out of date: run node scripts/check-docs.ts --write`
}

/** Tests that pages cite as `path › "title"` are there. Those of the threats have a check of their own. */
function* checkCitations(): Generator<string> {
  for (const page of pages.filter((one) => one !== threatTestsPage)) {
    const cited = readFileSync(page, 'utf8').matchAll(/`(\S+\.test\.ts) › "(.+?)"`/g)
    for (const [, path = '', title = ''] of cited)
      if (!testTitles(path).has(title)) yield `${page}: no test of ${path} is "${title}"`
  }
}

/** Each threat of the model stands on a test at least, each test that it cites is there, and each defence. */
function* checkThreats(): Generator<string> {
  const model = threatPages.map((page) => readFileSync(page, 'utf8')).join('\n')
  const text = readFileSync(threatTestsPage, 'utf8')
  const untested = new Set([...model.matchAll(/^## (T\d+) /gm)].map(([, threat]) => threat))
  const threats = new Set(untested)
  if (threats.size === 0) yield 'design/threats has no threat that this check can find'
  for (const line of text.split('\n').filter((one) => one.includes('›'))) {
    const [, threat, path = '', title = ''] = /^- (T\d+) `(\S+) › "(.+)"`$/.exec(line) ?? []
    if (!threats.has(threat)) yield `${threatTestsPage} cites a test for no threat: ${line}`
    else if (!testTitles(path).has(title))
      yield `${threatTestsPage}: no test of ${path} is "${title}"`
    untested.delete(threat)
  }
  for (const threat of untested) yield `${threatTestsPage} cites no test for ${threat}`
  for (const [, part, file] of model.matchAll(/`([a-z]+)\/([a-z0-9/-]+\.ts)`/g))
    if (!existsSync(packagePath(`${part}/src/${file}`)) && !existsSync(`${part}/${file}`))
      yield `the threat model names ${part}/${file}: no such file`
}

/** The titles of a file's tests, with `…` where a template has a value. None where there is no file. */
function testTitles(path: string): Set<string> {
  const source = existsSync(path) ? readFileSync(path, 'utf8') : ''
  const calls = source.matchAll(/^ *(?:refused|suite|test)\(\s*(['"`])(.+?)\1,/gm)
  return new Set([...calls].map(([, , title = '']) => title.replace(/\$\{.*?\}/g, '…')))
}
