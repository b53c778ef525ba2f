// Finds the private words of the table in CONTRIBUTING.md in the lines that a diff adds. Older text keeps them, so a file may
// not gain any. A name that exists already may be used, because released names stay.

export interface Use {
  readonly path: string
  /** The word, the phrase, or the name that contains the word. */
  readonly text: string
  readonly instead: string
}

/** Single words, also as parts of names, and what to write instead. */
const words: readonly (readonly [RegExp, string])[] = [
  [/^places?$/, 'index, slot, address or location'],
  [/^mend(?:s|ed|ing)?$/, 'fix or hint'],
  [/^judg(?:e[sd]?|ing|ements?)$/, 'verify or authorize'],
  [/^(?:heard|told)$/, 'received or sent'],
  [/^(?:books?|shel(?:f|ve[sd])|desks?)$/, 'registry, store or service'],
  [/^lineages?$/, 'cluster id'],
  [/^wish(?:e[sd]|ing)?$/, 'proposal'],
  [/^liars?$/, 'faulty replica'],
  [/^thrift$/, 'TransferDetector'],
]

const phrases: readonly (readonly [RegExp, string])[] = [
  [
    /\bsessions? (?:that |which |is |are |has |have )?rest(?:s|ed|ing)?\b|\bresting sessions?\b/gi,
    'hibernate',
  ],
  [/\b(?:class|interface|type|new) Turns\b/g, 'LoadBalancer'],
  [/\bunder way\b/gi, 'in flight or in progress'],
  [/\bprograms of others\b/gi, 'third-party tools'],
  [/\bconnections? (?:that |which |has |have )?(?:breaks?|broken?)\b/gi, 'disconnect'],
]

const plainEnglish = /\b(?:in|into|takes?|took|taken|taking|first|decimal|its|their) places?\b/gi
/** A single word as a member, a key, a call or a quoted name. Other code has declared it. */
const reference = /[.#]\w+\b|`\w+`|(?<!\b(?:const|let|function|def) )\b[a-z]+(?=[(]|: )/g

/** `isKnown` says whether the older sources have a name. */
export function newUses(diff: string, isKnown: (name: string) => boolean): readonly Use[] {
  return diff.split(/^diff --git .*\n/m).flatMap((part) => {
    const path = /^\+\+\+ b\/(.+)/m.exec(part)?.[1]
    if (path === undefined) return []
    const hunks = part.slice(part.indexOf('\n@@'))
    const usesIn = (lines: RegExp): readonly Use[] =>
      (hunks.match(lines) ?? []).flatMap((line) => [...usesOf(path, line)])
    const removed = Map.groupBy(usesIn(/(?<=^-).*/gm), ({ instead }) => instead)
    return usesIn(/(?<=^\+).*/gm)
      .filter(({ text }) => partsOf(text).length === 1 || text.includes(' ') || !isKnown(text))
      .filter(({ instead }) => removed.get(instead)?.pop() === undefined)
  })
}

function* usesOf(path: string, line: string): Generator<Use> {
  for (const [phrase, instead] of phrases)
    for (const text of line.match(phrase) ?? []) yield { path, text, instead }
  const rest = line
    .replace(plainEnglish, '')
    .replace(reference, (name) => (partsOf(name).length === 1 ? '' : name))
  for (const text of rest.match(/\w+(?:-\w+)*/g) ?? [])
    for (const [word, instead] of words)
      if (partsOf(text).some((part) => word.test(part))) yield { path, text, instead }
}

function partsOf(name: string): readonly string[] {
  return name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g)?.map((part) => part.toLowerCase()) ?? []
}
