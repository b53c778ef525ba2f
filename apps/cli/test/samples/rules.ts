// What can be told about a sample by reading it.

import { globSync, readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { type Block, root } from '@myelin/fixtures/samples/pages'
import { isRun, type Sample } from '@myelin/fixtures/samples/sample'
import { isKnownNeed } from './needs.ts'
import { scriptOf } from './script.ts'

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, { readonly types: string }>>
}

const dataTags = ['', 'dockerfile', 'ini', 'json', 'mermaid', 'nginx', 'sh', 'text', 'toml']
const { exports: shipped } = readManifest('package.json')

/** Where the declarations of each entry of a workspace lie once it is built, by names such as `@myelin/guard/audit`. */
export const entries: ReadonlyMap<string, string> = readEntries()

/** A block that is no sample must not hide one. */
export function* faultsOfBlock({ tag, code }: Block): Generator<string> {
  if (Object.hasOwn(isRun, tag)) return
  if (!dataTags.includes(tag)) yield `"${tag}" is no known language`
  else if (tag !== 'sh' && /^(?:import \S|from \S+ import )/m.test(code))
    yield 'the block has code: name its language'
}

export function* faultsOfSample(sample: Sample): Generator<string> {
  yield* faultsOfMarkers(sample)
  if (!isRun[sample.tag] && sample.tag !== 'html') return
  const code = scriptOf(sample).replace(/(?:^| )(?:\/\/|#) .*$/gm, '')
  if (sample.tag !== 'python') yield* faultsOfImports(sample, code)
  yield* faultsOfFunctions(code)
  if (sample.isFragment || sample.tag === 'html') return
  if (!sample.output.some((line) => /[^\s…]/.test(line)))
    yield 'the page does not say what the program prints: add a comment "prints: …"'
  const fixed = /\b0\.0\.0\.0\b|\blisten\b.*\/(?:tcp|udp)\/[1-9]|\bport: [1-9]|\.listen\([1-9]/i
  if (fixed.test(code)) yield 'a program listens on 127.0.0.1 and port 0, or it is a fragment'
}

function* faultsOfMarkers(sample: Sample): Generator<string> {
  const known = /^(?:Fragment: \S|Needs: \S|prints: |reports: |Runs until you stop it\.$)/
  const similar = /^(?:\w+:|fragment\b|needs\b|prints\b|runs until\b)/i
  for (const [, text = ''] of sample.code.matchAll(/(?:^| )(?:\/\/|#) (.*)$/gm)) {
    if (similar.test(text) && !known.test(text)) yield `"${text}" is no known marker`
    if (text.startsWith('Fragment: ') && !sample.isFragment) yield '"Fragment:" is the first line'
  }
  for (const need of sample.needs) if (!isKnownNeed(need)) yield `"${need}" is no known need`
  if (sample.isFragment && sample.output.length > 0) yield 'no test sees what a fragment prints'
}

/** Only the pages of a workspace, which are for contributors, use the names of the repository. */
function* faultsOfImports({ page }: Sample, code: string): Generator<string> {
  const found = code.matchAll(/\b(?:from|import)\s*\(?['"](@?myelin\b[^'"]*)['"]/g)
  const names = [...found].map(([, name = '']) => name)
  if (names.length === 0) yield 'the sample imports nothing of "myelin"'
  const isInternal =
    /^(?:packages|features|integrations|runtime)\//.test(page) &&
    names.some((name) => entries.has(name))
  for (const name of names)
    if (!(isInternal ? entries.has(name) : Object.hasOwn(shipped, name.replace(/^myelin/, '.'))))
      yield `the package "myelin" has no entry "${name}"`
}

/** A decorator of Python uses the function below it. */
function* faultsOfFunctions(code: string): Generator<string> {
  const definitions = [
    /\bfunction\*? (\w+)/g,
    /\b(?:const|let) (\w+)(?:: [^=\n]+)? = (?:async )?(?:function\b|(?:\([^()]*\)(?:: [^=\n]+)?|\w+) =>)/g,
    /(?<!^ *@.*\n)^ *(?:async )?def (?!__)(\w+)/gm,
  ]
  for (const [, name] of definitions.flatMap((definition) => [...code.matchAll(definition)])) {
    const uses = code.match(new RegExp(`(?<![\\w.'"/-])${name}\\b(?!['"/:-])`, 'g')) ?? []
    if (new RegExp(`\\b${name}\\.(?:name|__name__)\\b|\\b(?:typeof|void) ${name}\\b`).test(code))
      yield `the function ${name} is only named: call it`
    else if (uses.length < 2) yield `the function ${name} is never used`
  }
}

function readEntries(): Map<string, string> {
  const found = new Map<string, string>()
  for (const path of globSync('{packages,features,integrations,runtime}/*/package.json', {
    cwd: root,
  })) {
    const { name, exports } = readManifest(path)
    for (const [key, places] of Object.entries(exports))
      found.set(posix.join(name, key), posix.join(dirname(path), places.types))
  }
  return found
}

function readManifest(path: string): Manifest {
  return JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest
}
