// Joins the sources into few files, as a package of 900 modules takes twice as long to start. What two entries share is in
// one file of its own, so that a program has one copy of each class. They are called .mjs, which spares Node a look into
// package.json for each of them.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, relative, resolve, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type OutputChunk, type OutputOptions, type Plugin, rolldown } from 'rolldown'
import { layWebModules } from './bundle-browser.ts'
import { lazyBuiltins } from './bundle-builtins.ts'
import { bundlePage } from './bundle-page.ts'
import { mainEntries, startFiles } from './bundle-starts.ts'
import { BundleMaps } from './coverage/bundle-maps.ts'
import { commandThreads, embeddedThreads, modulesByName, threads } from './release/contents.ts'

const root = resolve(import.meta.dirname, '..')
const condition = '@myelin/source'
const main = 'apps/cli/src/main.ts'

/**
 * The command for tests, as `main.mjs` in the folder, with its dependencies but for those that are optional. More programs stand
 * beside it, each under its name.
 */
export async function bundleCommand(
  folder: string,
  programs: Readonly<Record<string, string>> = {},
): Promise<void> {
  const isOutside = (name: string) =>
    /^node:|cedar|chainsafe|hyparquet|libp2p|mqtt|nats|node-seal|o1js|opentelemetry|redis|webgpu|^yjs$/.test(
      name,
    )
  await bundle({ main, ...programs, ...modulesByName, ...threads }, { folder, isOutside })
  await layPage(folder)
}

/**
 * Programs of tests, beside the command, in a folder that goes with this process. From their sources they would take longer to begin
 * than some of them have to live.
 */
export async function bundlePrograms(programs: Readonly<Record<string, string>>): Promise<string> {
  const folder = join(root, 'dist', `programs-${process.pid}`)
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  await bundleCommand(folder, programs)
  return folder
}

const contained = [
  /^@modelcontextprotocol\/|^zod\b|^@opentelemetry\/api$/,
  // For web pages, and @noble/curves for dark domains.
  /^@noble\/(?:curves|post-quantum)\b/,
  // Every start would load all their modules, and uses a small part.
  /^@exodus\/bytes\b|^@msgpack\/msgpack$|^@scure\/base$/,
  // The same holds for multiaddrs, with the packages that they need.
  /^(?:@multiformats\/multiaddr|@chainsafe\/is-ip|multiformats|uint8-varint|uint8arrays)\b/,
]

/** Packages of which ours contains the small part that it uses. */
export function isContained(name: string): boolean {
  return contained.some((pattern) => pattern.test(name))
}

/**
 * The command and all that the package exports: `.` as `node.mjs`, `./identity/x509` as `identity-x509.mjs`. Other dependencies
 * stay outside, for npm to update, but for those of web pages, which load one module. Resolves to the paths of the modules
 * that went into it.
 */
export async function bundlePackage(folder: string): Promise<readonly string[]> {
  const chunks = await bundleEntries(folder)
  const modules = await layWebModules(folder)
  return [...chunks.values(), modules, await layPage(folder)].flat()
}

/** The modules of the package for Node.js. */
export async function bundleEntries(folder: string): Promise<Chunks> {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, Readonly<Record<string, string>>>>
  }
  const entries = Object.entries(exports)
    .filter(([name]) => !/^\.\/(?:browser|embedded)\b/.test(name))
    .map(([, places]) => [
      moduleName(places.module ?? places.default ?? ''),
      places[condition] ?? '',
    ])
  // What `import 'myelin'` loads, step by step (package.ts).
  const steps = { 'node-version': 'apps/cli/src/node-version.ts', ...mainEntries }
  const input = {
    ...Object.fromEntries(entries),
    main,
    ...steps,
    ...modulesByName,
    ...threads,
  }
  const isOutside = (name: string) => !isContained(name)
  const virtualModules = await threadCodeModules(folder)
  return await bundle(input, { folder, isOutside, virtualModules, joinsStarts: true })
}

/** For each embedded thread, a module that exports its code as text. `folder` takes temporary files. */
async function threadCodeModules(folder: string): Promise<ReadonlyMap<string, string>> {
  const modules = new Map<string, string>()
  const alone = { folder, isOutside: () => false, output: { minify: true, codeSplitting: false } }
  for (const name of embeddedThreads) {
    const path = resolve(root, threads[name] ?? '')
    const paths = [...(await write({ [name]: path }, alone)).values()].flat()
    // Neither an update nor the bill of materials would reach such a copy.
    assert.ok(!paths.some(isThirdParty), `the thread ${name} would embed a third-party package`)
    const code = JSON.stringify(readFileSync(join(folder, `${name}.mjs`), 'utf8'))
    modules.set(path.replace(/\.ts$/, '-code.ts'), `export const threadCode = ${code}`)
  }
  return modules
}

function isThirdParty(path: string): boolean {
  return path.includes('node_modules')
}

function moduleName(path: string): string {
  return path.replace('./dist/package/', '').replace(/\.mjs$/, '')
}

/** The command without a package beside it but those that it looks for by name. Each thread is one file. */
export async function bundleAlone(
  folder: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const isOutside = (name: string) => names.some((one) => `${name}/`.startsWith(`${one}/`))
  const options = { folder, isOutside, output: { minify: true } }
  const modules = [...(await bundle({ main, ...modulesByName }, options)).values()]
  const alone = { ...options, output: { minify: true, codeSplitting: false } }
  for (const name of commandThreads)
    modules.push(...(await write({ [name]: threads[name] ?? '' }, alone)).values())
  return [...modules, await layPage(folder)].flat()
}

/** By the name of each file, the paths of the modules that went into it. */
export type Chunks = ReadonlyMap<string, readonly string[]>

export interface BundleOptions {
  readonly folder: string
  /** Whether a package stays outside. */
  isOutside(name: string): boolean
  /** Where names are looked up; the repository by default. */
  readonly cwd?: string
  /** By the path of a module, the code that stands in for it. */
  readonly virtualModules?: ReadonlyMap<string, string>
  /** Whether common starts get few files, and modules of Node.js load at their first use. */
  readonly joinsStarts?: boolean
  readonly plugins?: readonly Plugin[]
  readonly output?: OutputOptions
}

/** Empties the folder first. */
async function bundle(
  input: Readonly<Record<string, string>>,
  options: BundleOptions,
): Promise<Chunks> {
  const { folder } = options
  rmSync(folder, { recursive: true, force: true })
  return await write(input, options)
}

/** The files of the dashboard are served from beside the modules. Resolves to the paths of the modules that went into them. */
async function layPage(folder: string): Promise<readonly string[]> {
  const { files, modules } = await bundlePage()
  mkdirSync(join(folder, 'page'))
  for (const [name, content] of files) writeFileSync(join(folder, 'page', name), content)
  return modules
}

export async function write(
  input: Readonly<Record<string, string>>,
  {
    folder,
    isOutside,
    cwd = root,
    virtualModules,
    joinsStarts,
    plugins = [],
    output = {},
  }: BundleOptions,
): Promise<Chunks> {
  // A minifier merges branches, and a plugin may change a source, so their maps could credit lines that never ran.
  const maps = output.minify || plugins.length > 0 ? undefined : BundleMaps.ofEnvironment()
  await using build = await rolldown({
    input,
    cwd,
    plugins: [
      ...plugins,
      joinsStarts && lazyBuiltins,
      virtualModules && virtualPlugin(virtualModules),
    ],
    platform: 'node',
    resolve: {
      conditionNames: [condition, 'import', 'node'],
      ...(joinsStarts && { mainFields: ['module', 'main'] }),
      // Its entry for Node.js hides its imports from a bundler.
      alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    },
    external: (name) =>
      !/^(?:[./#\0]|@myelin\/|[A-Z]:)/.test(name) &&
      !(joinsStarts && name.startsWith('node:')) &&
      isOutside(name),
    ...(joinsStarts && { preserveEntrySignatures: 'allow-extension' }),
    // Commands load late what others load at once.
    checks: { ineffectiveDynamicImport: false },
  })
  const written = await build.write({
    ...(joinsStarts && { codeSplitting: await startFiles(build) }),
    dir: folder,
    keepNames: true,
    sourcemap: maps === undefined ? false : 'hidden',
    // They stand in the declarations, and Node would keep them in memory.
    comments: { legal: true, annotation: true, jsdoc: false },
    entryFileNames: '[name].mjs',
    chunkFileNames: ({ name, moduleIds }) =>
      `${name.startsWith('start-') ? name : placeOf(moduleIds.at(-1) ?? '')}-[hash].mjs`,
    ...output,
  })
  const chunks = written.output.filter((file) => file.type === 'chunk')
  requireThreadsApart(chunks)
  for (const { fileName, code } of chunks) writeFileSync(join(folder, fileName), inAscii(code))
  if (maps !== undefined) for (const chunk of chunks) moveMap(chunk, folder, maps)
  return new Map(chunks.map(({ fileName, moduleIds }) => [fileName, moduleIds]))
}

function virtualPlugin(modules: ReadonlyMap<string, string>): Plugin {
  return { name: 'virtual-modules', load: (path) => modules.get(path) }
}

function moveMap({ fileName, code, map }: OutputChunk, folder: string, maps: BundleMaps): void {
  rmSync(join(folder, `${fileName}.map`), { force: true })
  if (!map) return
  const sources = map.sources.map((path) => pathToFileURL(resolve(folder, path ?? '')).href)
  const payload = { ...map, sources, sourceRoot: '', sourcesContent: [] }
  maps.keep(fileName, { map: payload, mapped: code, code: inAscii(code) })
}

/** A thread starts to work when it is loaded, so nothing else may need a file that it is in. */
function requireThreadsApart(chunks: readonly OutputChunk[]): void {
  for (const [name, path] of Object.entries(threads)) {
    const holder = chunks.find(({ moduleIds }) => moduleIds.includes(resolve(root, path)))
    const users = chunks.filter(({ imports }) => holder && imports.includes(holder.fileName))
    const other = users.find((chunk) => chunk.name !== name)
    assert.ok(other === undefined, `${other?.fileName} would run the thread ${name}`)
  }
}

/** What an error's stack names: the workspace and the last of the modules in there. */
function placeOf(path: string): string {
  const [top, workspace = 'shared'] = relative(root, path).split(sep)
  // A copy of the sources has links to dependencies outside of it.
  return `${top === '..' ? 'shared' : workspace}-${basename(path, '.ts')}`
}

/** Node keeps a file twice as large in memory for a single character that is not ASCII. */
export function inAscii(code: string): string {
  return code.replace(
    /[^\0-\x7f]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
