// Turns a file of the bundle into a script. It knows only what the bundler writes: a line for each import at the beginning, and a
// line for each export at the end. scripts/bundle-scripts.ts makes sure that each file has this form.

/** What stands in a script for the syntax of a module. */
export interface ScriptHost {
  /** For a static import. */
  load(name: string): unknown
  import(name: string): Promise<unknown>
  readonly meta: ImportMeta
}

/** A script calls its host by this name. */
export const hostName = '$host'

/** Returns the source of a function that takes the host and returns the exports. The code keeps its lines. */
export function scriptOf(module: string): string {
  let start = 0
  while (module.startsWith('import ', start)) start = module.indexOf('\n', start) + 1
  let end = module.length
  while (end > start && module.startsWith('export ', lineStart(module, end)))
    end = lineStart(module, end)
  const imports = module.slice(0, start).replace(/^import (?:(.*) from )?(".*");$/gm, importAsCode)
  // The code of a thread is a text that begins with an import.
  const code = module
    .slice(start, end)
    .replaceAll('import(', (word, at, text) =>
      text[at - 1] === '`' ? word : `${hostName}.${word}`,
    )
    .replaceAll('import.meta', () => `${hostName}.meta`)
  const exports = module.slice(end).split('\n').filter(Boolean).map(exportAsMembers)
  // Without a prototype, V8 makes a dictionary at once, and no shape for each name.
  const members = ['__proto__: null', ...exports].join(', ')
  return `(function (${hostName}) { "use strict"; ${imports}${code}\nreturn { ${members} } })`
}

/** `end` is the offset behind the line's break. */
function lineStart(text: string, end: number): number {
  return text.lastIndexOf('\n', end - 2) + 1
}

function importAsCode(_line: string, names = '{}', from = ''): string {
  return `const ${names.replaceAll(' as ', ': ')} = ${hostName}.load(${from});`
}

function exportAsMembers(line: string): string {
  const [, names, from] = /^export (?:\*|\{ (.*) \})(?: from (".*"))?;$/.exec(line) ?? []
  const owner = from === undefined ? '' : `${hostName}.load(${from}).`
  if (names === undefined) return `...${hostName}.load(${from})`
  return names
    .split(', ')
    .map((one) => one.split(' as '))
    .map(([local, name = local]) => `${name}: ${owner}${local}`)
    .join(', ')
}
